#include "io/node/gateway/gateway.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/node/member_reports.h"
#include "core/state/accounts/api_token.h"

#include "core/node/node.h"
#include "core/node/requests/charge.h"
#include "core/state/rights/exemptions.h"
#include "io/contract/settings/live_settings.h"
#include "io/node/limits.h"

namespace patronus {
namespace {

// A request id has a serial number in its high 32 bits, and the 1-based index in pending_ in its low 32 bits.
constexpr int kSlotBits = 32;
constexpr uint64_t kSlotMask = (uint64_t{1} << kSlotBits) - 1;

std::optional<uint64_t> work_percent_of(const StateView& store, std::string_view application) {
  const Application* stored = store.registry().application(application);
  return stored != nullptr ? stored->work_percent : std::nullopt;
}

template <typename T>
size_t memory_of(const std::vector<T>& list) {
  return list.capacity() * sizeof(T);
}

// The memory of a batch's decoded steps. A step with a short key takes ten times its encoded size.
size_t memory_of_steps(const WriteOp& op) {
  const auto* batch = std::get_if<BatchOp>(&op);
  if (batch == nullptr) return 0;
  size_t bytes = memory_of(batch->compare) + memory_of(batch->then) + memory_of(batch->branches);
  if (batch->otherwise) bytes += memory_of(*batch->otherwise);
  for (const BatchBranch& branch : batch->branches)
    bytes += memory_of(branch.compare) + memory_of(branch.then) + memory_of(branch.otherwise);
  return bytes;
}

void forget_removed_limit(WorkLimits& work_limits, const StateView& store, std::string_view application) {
  if (!work_limits.empty() && !work_percent_of(store, application)) work_limits.forget(application);
}

}  // namespace

Gateway::Gateway(const Options& options, const Node& node, auth::Crypto& crypto, Core& core)
    : request_timeout_(options.request_timeout),
      node_(node),
      store_(node.store()),
      crypto_(crypto),
      core_(core),
      identifier_(node, crypto),
      writes_(options.write_bytes, work_limits_) {}

Identification Gateway::identify(const shown::Credentials& credentials, Now now, bool stale_will_do) {
  Identification who = std::visit(
      [&](const auto& kind) { return identifier_.identify(kind, now, stale_will_do); }, credentials);
  const auto* caller = std::get_if<Caller>(&who);
  if (caller != nullptr && caller->is_program()) token_uses_.note(caller->user, cluster_stamp(now).wall_ms);
  return who;
}

bool Gateway::confirm(const Caller& program, Now now) {
  const ApiToken* token = store().api_token(program.user);
  const Stamp stamp = cluster_stamp(now);
  if (token == nullptr || !is_usable(*token, stamp) || !includes(token->role, program.role)) return false;
  token_uses_.note(program.user, stamp.wall_ms);
  return true;
}

std::string_view Gateway::etcd_namespace(const Caller& caller) const {
  const ApiToken* token = caller.is_confined ? store().api_token(caller.user) : nullptr;
  return token == nullptr || token->etcd_namespace.empty() ? kSharedEtcdNamespace : token->etcd_namespace;
}

Permission Gateway::authorize(const Caller& caller, Action action, std::string_view ns) const {
  const std::optional<Principal> who = store().principal(caller.user, caller.is_program());
  return who ? store().registry().permission(*who, action, ns) : Permission::kNeedsRole;
}

bool Gateway::authorize_anywhere(const Caller& caller, Action action) const {
  const std::optional<Principal> who = store().principal(caller.user, caller.is_program());
  return who && store().registry().permits_anywhere(*who, action);
}

void Gateway::submit(Asker asker, CoreRequest&& request, Now now, std::optional<Duration> timeout) {
  const RequestId id = asker.codec == nullptr ? RequestId{} : take_slot(asker).id;
  ask(id, std::move(request), now, timeout.value_or(request_timeout_));
}

void Gateway::submit_counted(Asker asker, ClientWrite&& write, const std::string& user, size_t bytes,
                             Now now) {
  Pending& pending = take_slot(asker);
  WriteQueue::Claim& claim = pending.claim;
  claim.bytes = bytes + memory_of_steps(write.op);
  claim.work = expected_work(write.op, bytes);
  claim.account = application_of(user);
  if (claim.work == 0) claim.account += " reserve";
  forget_removed_limit(work_limits_, store(), claim.account);
  if (writes_.grant(claim, now.mono)) return ask(pending.id, std::move(write), now, request_timeout_);
  write.request = pending.id;
  write.deadline = now.mono + request_timeout_;
  if (!writes_.add({claim, std::move(write), queue_deadline(now)})) turn_away(pending, now);
}

Instant Gateway::queue_deadline(Now now) const {
  return now.mono + (request_timeout_ - request_timeout_ / limits::kCommitTimeShare);
}

void Gateway::submit_read(Asker asker, ClientRead&& read, std::string_view application, Now now) {
  forget_removed_limit(work_limits_, store(), application);
  if (work_limits_.ready_at(application) <= now.mono) return submit(asker, std::move(read), now);
  read.request = take_slot(asker).id;
  held_reads_[std::string(application)].push_back({std::move(read), queue_deadline(now)});
}

void Gateway::charge(std::string_view application, Work work, Now now) {
  if (const std::optional<uint64_t> percent = work_percent_of(store(), application))
    work_limits_.charge(application, work, *percent, now.mono);
}

void Gateway::serve_held_reads(Now now) {
  // An immediate response may add to held_reads_ during this loop.
  for (auto at = held_reads_.begin(); at != held_reads_.end();) {
    std::deque<HeldRead>& queue = at->second;
    const bool is_ready = work_limits_.ready_at(at->first) <= now.mono;
    if (!is_ready && now.mono < queue.front().until) {
      ++at;
      continue;
    }
    HeldRead next = std::move(queue.front());
    queue.pop_front();
    if (queue.empty()) at = held_reads_.erase(at);
    const RequestId id = next.read.request;
    ReadResult refusal;
    refusal.failure = ReadFailure::kBusy;
    is_ready ? ask(id, std::move(next.read), now, request_timeout_) : answered(id, refusal, now);
  }
}

Instant Gateway::deadline() const {
  Instant next = writes_.deadline();
  for (const auto& [application, queue] : held_reads_)
    next = std::min({next, queue.front().until, work_limits_.ready_at(application)});
  return next;
}

void Gateway::serve_waiting(Now now) {
  // An immediate response re-enters this function.
  if ((writes_.empty() && held_reads_.empty()) || std::exchange(serves_waiting_, true)) return;
  serve_held_reads(now);
  while (std::optional<WriteQueue::Waiting> next = writes_.take_next(now.mono)) {
    Pending& pending = pending_[(next->write.request.value & kSlotMask) - 1];
    pending.claim = std::move(next->claim);
    if (pending.claim.taken == 0 || pending.asker.codec->is_abandoned(pending.asker.ticket)) {
      turn_away(pending, now);
    } else {
      const Duration timeout = next->write.deadline - now.mono;
      ask(pending.id, std::move(next->write), now, timeout);
    }
  }
  serves_waiting_ = false;
}

void Gateway::turn_away(Pending& pending, Now now) {
  const Asker asker = free_slot(pending);
  asker.codec->turned_away(asker.ticket, now);
}

Gateway::Asker Gateway::free_slot(Pending& pending) {
  writes_.give_back(pending.claim);
  unused_.push_back(static_cast<uint32_t>((std::exchange(pending.id, {}).value & kSlotMask) - 1));
  return pending.asker;
}

Gateway::Pending& Gateway::take_slot(Asker asker) {
  if (unused_.empty()) {
    unused_.push_back(static_cast<uint32_t>(pending_.size()));
    pending_.emplace_back();
  }
  const uint32_t slot = unused_.back();
  unused_.pop_back();
  Pending& pending = pending_[slot];
  pending.id = RequestId{uint64_t{++serial_} << kSlotBits | (slot + 1)};
  pending.asker = asker;
  return pending;
}

void Gateway::ask(RequestId id, CoreRequest&& request, Now now, Duration timeout) {
  std::visit(
      [&](auto& concrete) {
        concrete.request = id;
        concrete.deadline = now.mono + timeout;
      },
      request);
  core_.on_request(std::move(request));
}

void Gateway::answered(RequestId request, const Answer& answer, Now now) {
  const uint64_t number = request.value & kSlotMask;
  if (number == 0 || number > pending_.size() || pending_[number - 1].id != request) return;
  // Free the slot first: the codec may submit another request, which reuses it.
  const Asker asker = free_slot(pending_[number - 1]);
  serve_waiting(now);
  if (asker.codec != nullptr) asker.codec->answered(asker.ticket, answer, now);
}

Stamp Gateway::cluster_stamp(Now now) const { return node_.cluster_stamp(now); }
bool Gateway::vouches(Now now) const { return node_.vouches(now); }
bool Gateway::is_draining() const { return node_.is_draining(); }
size_t Gateway::cache_bytes_max() const { return node_.memory().cache_max(); }
const NodeId& Gateway::self() const { return node_.context().boot.id; }
const ClusterId& Gateway::cluster_id() const { return node_.raft().hard_state().cluster_id; }
NodeId Gateway::leader() const { return node_.raft().leader(); }
Term Gateway::term() const { return node_.raft().term(); }
Index Gateway::commit() const { return node_.raft().commit(); }
Duration Gateway::contact_timeout() const { return node_.raft().contact_timeout(); }
const Configuration& Gateway::configuration() const { return node_.raft().log().configuration(); }

bool Gateway::is_member(const NodeId& id) const {
  if (store().replicas().all().contains(id)) return true;
  return node_.raft().log().configuration().find(id) != nullptr;
}

ScriptService Gateway::script_service() const {
  const std::string* setting = store().registry().cluster_settings().find(kScriptsSetting);
  if (setting != nullptr && *setting == "off") return ScriptService::kOff;
  if (confines_scripts_ || (setting != nullptr && *setting == kUnconfinedScripts)) return ScriptService::kOn;
  return is_earlier_node(store(), self()) ? ScriptService::kExempt : ScriptService::kRefused;
}

bool Gateway::is_silent(const NodeId& member, Now now) const {
  const std::map<NodeId, MemberHealth> health = member_health(node_.raft(), now);
  const auto known = health.find(member);
  return known != health.end() && known->second.silent;
}

}  // namespace patronus
