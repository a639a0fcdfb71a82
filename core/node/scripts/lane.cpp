#include "core/node/scripts/lane.h"

#include <algorithm>
#include <variant>

#include "core/base/hash.h"
#include "core/node/scripts/key_copies.h"
#include "core/node/scripts/limits.h"
#include "core/state/redis/run.h"

namespace patronus::scripts {
namespace {

RedisOp& op_of(Command& command) { return std::get<RedisOp>(command.op); }

}  // namespace

Lane::Lane(NodeContext& node, LaneCommons& commons, std::string application, bool is_aside)
    : node_(node),
      commons_(commons),
      application_(std::move(application)),
      is_aside_(is_aside),
      keys_(std::make_unique<redis::Overlay>(&node.store.kv())) {}

void Lane::add(const Blob& command, Charge charge) {
  Request request{decode_command(command.view()).value(), {}, command.size(), charge};
  RedisOp& op = op_of(request.command);
  if (op.staged != 0) {
    // Copy the staged pieces now, since they may be dropped while the request is queued. If the request ends
    // up without a unit, its node stages it again.
    const bool has_space = staged_bytes_ < limits::kStagedRequestsBytesMax / 2;
    std::optional<redis::Unit> unit = has_space ? node_.store.staged_requests().unit_of(op) : std::nullopt;
    request.staged_bytes = unit ? unit->commands.size() : 0;
    node_.store.meter().add(work_of_bytes(request.staged_bytes));
    op.units.clear();
    if (unit) op.units.push_back(std::move(*unit));
    op.dropped = std::exchange(op.staged, 0);
  }
  request.units.swap(op.units);
  op.has_scripts = false;
  op.request_hash = hash64(command.view());
  if (const auto context = context_of(request.command); context && context->who && !request.units.empty()) {
    const std::string ns = redis_database(application_, request.units.front().database);
    request.is_readers = !node_.store.registry().permits(*context->who, Action::kWrite, ns);
  }
  queue(std::move(request));
}

void Lane::queue(Request&& request) {
  if (!origins_.emplace(request.command.origin.incarnation, request.command.origin.sequence).second) return;
  bytes_ += request.bytes;
  staged_bytes_ += request.staged_bytes;
  requests_.push_back(std::move(request));
}

void Lane::forget(const Request& request) {
  origins_.erase({request.command.origin.incarnation, request.command.origin.sequence});
  bytes_ -= request.bytes;
  staged_bytes_ -= request.staged_bytes;
}

void Lane::hold(const Blob& command, Charge charge) {
  origins_.insert(name_of_write(command));
  held_.emplace_back(command, charge);
  bytes_ += command.size();
}

bool Lane::has(const Blob& command) const { return origins_.contains(name_of_write(command)); }

void Lane::list_delayed(Delayed& delayed) const {
  if (is_behind_ || waits_for_intake_) return;
  for (const auto& [origin, sequence] : origins_) delayed[origin].push_back(sequence);
}

bool Lane::delays_writers() const {
  return is_running() && requests_.front().is_readers &&
         (!held_.empty() || !std::ranges::all_of(requests_, &Request::is_readers));
}

void Lane::pass_readers_to(Lane& other) {
  const auto stays = [](const Request& queued) { return !queued.is_readers || queued.in_job > 0; };
  const auto first = std::stable_partition(requests_.begin(), requests_.end(), stays);
  for (auto request = first; request != requests_.end(); ++request) {
    forget(*request);
    if (other.bytes_ < limits::kPendingWriteBytesMax) other.queue(std::move(*request));
  }
  requests_.erase(first, requests_.end());
}

std::optional<redis::Context> Lane::context_of(const Command& command) const {
  redis::Context context{application_, std::nullopt, std::get<RedisOp>(command.op).protocol,
                         now_,         seed_,        true};
  context.version = node_.store.version();
  if (!command.authority) return context;
  context.who = node_.store.principal(command.authority->user, command.authority->session.empty());
  return context.who ? std::optional(context) : std::nullopt;
}

// If an applied entry did what the overlay predicted, the overlay stays valid. Rebuilding it would mean
// running all later entries again.
void Lane::follow_applied(const WriteResult& result) {
  const Index index = node_.store.applied();
  for (; !proposed_.empty() && proposed_.front().index <= index; proposed_.pop_front()) {
    const Proposal& own = proposed_.front();
    const auto is_refused = [](const redis::UnitResult& unit) { return unit.reply.starts_with("-OOM"); };
    const bool was_foreseen = own.index == index && index <= seen_ && result.units.size() == own.units &&
                              std::ranges::none_of(result.units, is_refused);
    kept_work_ += own.work;
    if (was_foreseen && !is_behind_ && applied_ && applied_->next() == index &&
        kept_work_ <= limits::kScriptKeptWork)
      applied_ = index;
  }
}

// Runs the application's unapplied entries on the overlay. If an entry that the overlay didn't predict was
// applied, the overlay is rebuilt first, so a wrong guess (such as that a write fits the quota) doesn't last.
void Lane::catch_up() {
  if (applied_ != node_.store.applied()) {
    applied_ = seen_ = node_.store.applied();
    keys_->roll_back({});
    kept_work_ = 0;
    is_behind_ = false;
  }
  const Log& log = node_.raft.log();
  for (uint64_t all_work = 0; seen_ < log.last_index() && !is_behind_;) {
    const Entry& entry = log.at(seen_ = seen_.next());
    const std::optional<RedisOp> head =
        entry.kind == EntryKind::kCommand ? decode_redis_head(entry.payload.view()) : std::nullopt;
    std::optional<Command> command =
        head && head->application == application_ ? decode_command(entry.payload.view()) : std::nullopt;
    std::optional<redis::Context> context = command ? context_of(*command) : std::nullopt;
    if (!context) continue;
    is_behind_ = op_of(*command).staged != 0;
    if (is_behind_) return;
    context->now = {std::max<int64_t>(entry.stamp.lease_ms, 1), entry.stamp.wall_ms};
    redis::EntryUnits units(op_of(*command), *context, entry.index);
    while (units.run_next(*keys_)) {
    }
    all_work += units.work();
    is_behind_ = all_work > limits::kRedisEntryWork;
  }
}

void Lane::propose_held(Now now, Effects& out) {
  for (const auto& [command, charge] : std::exchange(held_, {})) {
    origins_.erase(name_of_write(command));
    bytes_ -= command.size();
    (void)node_.intake.propose(now, command, charge, out);
  }
}

bool Lane::prepare(Now now, Effects& out) {
  if (slow_ && !staging_ && now.mono - slow_->noted >= limits::kSlowScriptKept) slow_.reset();
  if (is_running() || (is_behind_ && applied_ == node_.store.applied())) return false;
  if (staging_ && !end_staging(now, out)) {
    if (!holds_writes()) propose_held(now, out);
    return false;
  }
  // Writes and jobs alternate. If the log refuses a write, its node sends it again or gives up.
  if (!waits_for_intake_) {
    propose_held(now, out);
    awaited_ = node_.intake.last_number();
  }
  // Propose an entry without units for a request that can't run: apply() then checks the caller, and the
  // request's node retries.
  while (!requests_.empty() && (requests_.front().units.empty() || !context_of(requests_.front().command)))
    propose_first(now, out);
  waits_for_intake_ =
      !requests_.empty() && node_.intake.has_waiting(requests_.front().charge.application, awaited_);
  if (requests_.empty()) propose_held(now, out);
  if (requests_.empty() || waits_for_intake_) return false;
  is_behind_ = false;
  if (!node_.store.kv().held_database_of(application_).empty()) return false;
  catch_up();
  return !is_behind_;
}

// A script's result is outdated if a key that it has read expires before its entry is applied. With many
// keys, that would happen on every attempt. So the next attempt runs at a future time, a little after its
// expected end, and its entry is delayed until then. The application's other writes are held meanwhile.
Duration Lane::time_ahead(Now now) const {
  const Request& request = requests_.front();
  const redis::Unit& unit = request.units.front();
  if (!slow_ || slow_->took < limits::kSlowScriptTime || work_max() == limits::kRedisWorkMax) return {};
  const Duration ahead = std::min(slow_->took + slow_->took / 2, limits::kScriptAheadMax);
  const int64_t next_end_ms =
      node_.store.kv().space(redis_database(application_, unit.database)).due_lease_ms;
  const bool is_needed = next_end_ms != 0 && next_end_ms <= node_.raft.lease_ms(now) + in_ms(ahead);
  return is_needed && hash64(unit.commands.view()) == slow_->hash ? ahead : Duration{};
}

void Lane::note_slow(Now now) {
  const Request& request = requests_.front();
  const Origin& origin = request.command.origin;
  const Blob& commands = request.units[request.finished].commands;
  node_.store.meter().add(work_of_bytes(commands.size()));
  slow_ = {{origin.incarnation, origin.sequence}, hash64(commands.view()), now.mono - began_, now.mono};
}

void Lane::on_result(const Origin& origin, const WriteResult& result) {
  follow_applied(result);
  if (slow_ && slow_->write == WriteName(origin.incarnation, origin.sequence) && !result.units.empty())
    slow_.reset();
}

Job Lane::begin_job(Now now) {
  const Duration ahead = time_ahead(now);
  const size_t units_max = ahead > Duration{} ? 1 : limits::kScriptsAtOnceMax;
  due_ = ahead > Duration{} ? now.mono + ahead : Instant::never();
  now_ = node_.raft.cluster_stamp(now);
  now_.lease_ms = std::max<int64_t>(now_.lease_ms, 1) + in_ms(ahead);
  now_.wall_ms += in_ms(ahead);
  keys_->set_horizon(now_.lease_ms);
  const Command& first = requests_.front().command;
  const uint8_t database = requests_.front().units.front().database;
  Job job{first.authority ? first.authority->user : "", application_, now_};
  job.version = node_.store.version();
  job.forgets = ahead > Duration{};  // an outdated attempt hasn't loaded its script
  const std::optional<Principal> who = context_of(first).value().who;
  if (std::string ns = redis_database(application_, database);
      !namespace_fault(ns) && (!who || node_.store.registry().permits(*who, Action::kWrite, ns)))
    job.open_space = std::move(ns);
  open_space_ = job.open_space;
  std::set<std::string_view> named;
  size_t bytes = 0;
  for (Request& request : requests_) {
    const size_t count = std::min(request.units.size(), units_max);
    bytes += request.bytes + request.staged_bytes;
    const bool fits = job.units.size() + count <= units_max && bytes <= limits::kEntryBytesMax;
    if (count == 0 || request.command.authority != first.authority || (!fits && !job.units.empty())) break;
    // A slow script starts a job of its own, since it may have to run ahead of time.
    if (slow_ && !job.units.empty() && hash64(request.units.front().commands.view()) == slow_->hash) break;
    request.in_job = count;
    for (const redis::Unit& unit : std::span(request.units).first(count)) {
      job.units.push_back(
          {op_of(request.command).protocol, unit.database, unit.is_transaction, unit.commands});
      if (unit.database == database && !job.open_space.empty())
        copy_declared_keys(*keys_, job.units.back(), named, job);
    }
  }
  begin_unit(now);
  return job;
}

void Lane::take_pieces(Now now, std::vector<ClientWrite>& pieces) {
  if (!staging_) return;
  while (std::optional<StagePieceOp> piece =
             staging_->result.take_piece(node_.store.staged_requests(), now.mono)) {
    pieces.push_back({RequestId{}, std::move(*piece), std::nullopt, staging_->result.deadline(),
                      staging_->request.command.authority});
  }
}

bool Lane::end_staging(Now now, Effects& out) {
  Request& request = staging_->request;
  const bool is_complete = staging_->result.is_complete(node_.store.staged_requests());
  if (!is_complete && slow_) slow_->took = now.mono - began_;
  if (now.mono >= due_) due_ = Instant::never();
  if (is_complete) {
    if (std::max<int64_t>(node_.raft.lease_ms(now), 1) < now_.lease_ms) return false;
    staging_->result.name_in(op_of(request.command));
    request.work = limits::kLongStepWork;
  } else if (now.mono < staging_->result.deadline() && context_of(request.command)) {
    return false;
  }
  propose(now, request, out);
  staging_.reset();
  waits_for_intake_ = false;
  return true;
}

void Lane::propose(Now now, const Request& request, Effects& out) {
  const Charge charge{request.charge.application,
                      std::min(request.charge.work + request.work, limits::kRedisWorkMax)};
  const Blob command(encode_command(request.command));
  const Log& log = node_.raft.log();
  const Index index = log.last_index().next();
  if (node_.intake.propose(now, command, charge, out) != Proposed::kAccepted) applied_.reset();
  if (request.in_job > 0) seen_ = log.last_index();
  if (request.in_job > 0 && log.last_index() == index && log.at(index).payload == command)
    proposed_.push_back({index, std::get<RedisOp>(request.command.op).units.size(),
                         request.work + work_of_bytes(command.size())});
  forget(request);
}

void Lane::propose_first(Now now, Effects& out) {
  propose(now, requests_.front(), out);
  requests_.pop_front();
}

}  // namespace patronus::scripts
