#include "sim/checkers/auditor.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/state/applications/application_ops.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/limits.h"
#include "io/protocols/auth/tokens/invitation.h"
#include "sim/checkers/finished.h"
#include "sim/workload/generator.h"
#include "sim/workload/http_text.h"
#include "sim/workload/wire.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

std::string write_label(const ClientWrite& write) {
  const auto* op = std::get_if<RedisOp>(&write.op);
  if (op == nullptr) return write.x_request_id;
  redis::Unpacker commands(op->units.at(0).commands.view());
  const redis::Words first = commands.next();
  if (first.empty()) return {};  // its pieces are gone
  return redis_label(write.authority->user, redis_database(op->application, op->units[0].database),
                     {first.begin(), first.end()});
}

// For a request with scripts, the log has what they did.
bool is_entry_of(const WriteOp& request, const WriteOp& logged) {
  const auto* redis_op = std::get_if<RedisOp>(&request);
  const auto* done = std::get_if<RedisOp>(&logged);
  return redis_op != nullptr && redis_op->has_scripts ? done != nullptr && done->request_hash != 0
                                                      : request == logged;
}

model::Json planned_settings(const NamespaceSettings& own) {
  const model::Json eviction = own.eviction == Eviction::kNone ? model::Json()
                               : own.eviction == Eviction::kNever
                                   ? model::Json("never")
                                   : model::to_json(eviction_text(own.eviction));
  return model::object(
      {{"private", own.is_private},
       {"earlier_tokens", own.admits_earlier_tokens},
       {"history_bytes", own.history_bytes ? model::to_json(*own.history_bytes) : model::Json()},
       {"eviction", eviction},
       {"grant_count", own.grants.size()}});
}

void describe_application_op(const ApplicationOp& op, model::LogEntry& to) {
  if (const auto* put = std::get_if<PutApplicationOp>(&op)) {
    to.planned = model::object({{"redis", put->application.has_redis},
                                {"etcd_namespace", put->application.etcd_namespace},
                                {"host_count", put->application.hosts.size()},
                                {"expected", put->expected.value}});
    if (put->token) to.added_application = put->name;
    if (put->token) to.chosen_id = put->token->id;
    if (put->token) to.creator = put->token->token.created_by;
  }
  if (const auto* rotate = std::get_if<RotateApplicationOp>(&op)) {
    const ApiToken& token = rotate->token.token;
    to.chosen_id = rotate->token.id;
    to.creator = token.created_by;
    to.planned = model::object({{"replaced", model::List(rotate->replaced.begin(), rotate->replaced.end())},
                                {"name", token.name},
                                {"role", role_text(token.role)},
                                {"namespaces", model::List(token.namespaces.begin(), token.namespaces.end())},
                                {"redis_namespace", token.redis_namespace},
                                {"etcd_namespace", token.etcd_namespace}});
  }
}

model::Rules rules_of(const Profile& profile) {
  const auto limit = [&](Ceiling which, size_t usual) {
    return profile.has_low(which) ? profile.ceilings[static_cast<size_t>(which)] : usual;
  };
  return {.staleness_ms = profile.by_slowest_clock(3 * profile.election_timeout) / 1ms + 100,
          .quota_bytes = static_cast<int64_t>(limit(Ceiling::kStateBytes, size_t{384} << 20U)),
          .users_per_page = limit(Ceiling::kUsersPage, 100),
          .history_bytes = static_cast<int64_t>(limit(Ceiling::kChangeLogBytes, model::kSharedHistoryBytes)),
          .plain_string_bytes = limit(Ceiling::kLongStringBytes, size_t{1'536} << 10U),
          .plain_edited_bytes = limit(Ceiling::kLongStringBytes, size_t{32} << 10U),
          .plain_bitmap_bytes = limit(Ceiling::kLongStringBytes, 4'096),
          .deleted_at_once = static_cast<int64_t>(
              std::min(limit(Ceiling::kDeletedAtOnce, 256),
                       limit(Ceiling::kLongStepWork, limits::kLongStepWork) / limits::kDeletedKeyWork + 1)),
          .step_work = static_cast<int64_t>(limit(Ceiling::kLongStepWork, limits::kLongStepWork))};
}

}  // namespace

Auditor::Auditor(const Profile& profile) : model_(rules_of(profile)), is_on_(profile.generates) {}

void Auditor::before_write(const Node& node, const ClientWrite& write) {
  if (!is_on_) return;
  ClientWrite whole = write;
  whole.op = unstaged(std::move(whole.op), node.store());
  numbered_.insert_or_assign({node.context().origin(), node.next_sequence()},
                             Numbered{write_label(whole), whole.op});
}

void Auditor::describe_command(const Command& command, const WriteResult& result, model::LogEntry& to) const {
  // If the node refused the write, one of its own may have got the number.
  const auto numbered = numbered_.find({command.origin.incarnation, command.origin.sequence});
  if (numbered != numbered_.end() && is_entry_of(numbered->second.op, command.op))
    to.label = numbered->second.label;
  const auto* commands = std::get_if<RedisOp>(&command.op);
  // What a script has read has changed, so its node sends it again.
  if (commands != nullptr && result.outcome == patronus::Outcome::kOk && result.units.empty())
    to.label.clear();
  if (!result.units.empty() && is_abandoned_script(result.units[0].reply)) to.label.clear();
  if (!result.units.empty() && commands->units[0].ran) to.script_ms = commands->units[0].ran->now.lease_ms;
  to.origin =
      std::to_string(command.origin.incarnation.value) + " " + std::to_string(command.origin.sequence);
  to.chosen_number = static_cast<int64_t>(result.number);
  to.lacked_quota = result.outcome == patronus::Outcome::kQuotaExceeded ||
                    (!result.units.empty() && result.units[0].reply.starts_with("-OOM"));
  if (!to.lacked_quota) to.chosen_id = result.id;
  const auto* batch = std::get_if<BatchOp>(&command.op);
  if (batch != nullptr && batch->ns == kApiTokenNamespace) {
    to.chosen_id = batch->then.at(0).key;
    to.creator = decode_api_token(batch->then.at(0).value.view()).value_or(ApiToken{}).created_by;
  }
  if (batch != nullptr && batch->ns == kConfigNamespace)
    to.chosen_number = result.outcome == patronus::Outcome::kCompareFailed ? 1 : 0;
  if (batch != nullptr && batch->ns == kSettingsNamespace)
    to.planned = planned_settings(deserialized<NamespaceSettings>(batch->then.at(0).value.view()).value());
  if (const auto* application = std::get_if<ApplicationOp>(&command.op))
    describe_application_op(*application, to);
  if (std::holds_alternative<CompactOp>(command.op))
    to.chosen_number = result.outcome == patronus::Outcome::kNotFound ? 1 : 0;
  const auto* account = std::get_if<AccountOp>(&command.op);
  const auto* user = account == nullptr ? nullptr : std::get_if<CreateUserOp>(account);
  const auto* update = std::get_if<UpdateUserOp>(account);
  if (user != nullptr || (update != nullptr && update->password))
    to.planned =
        model::object({{"inviter", auth::inviter_in(user != nullptr ? user->password : *update->password)}});
  if (user != nullptr && user->first && result.outcome == patronus::Outcome::kOk)
    to.founder = model::object(
        {{"email", kSimEmail}, {"name", user->name}, {"role", "admin"}, {"password", kSimPassword}});
}

void Auditor::describe_namespaces(const Store& state, model::LogEntry& to) {
  for (const char* space : model::kSpaces) {
    const auto bytes = static_cast<int64_t>(state.kv().space(space).used_bytes());
    model::Usage& usage =
        to.usage[space] = {bytes, bytes, static_cast<int64_t>(state.change_log().bytes(space)),
                           static_cast<int64_t>(state.change_log().of(space).oldest().value)};
    state.kv().for_each(space, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& key) {
      usage.held_bytes -= static_cast<int64_t>(cost_of(key));
      return true;
    });
    // The count is deleted with the settings.
    const auto evicted = static_cast<int64_t>(state.kv().evicted(space));
    const int64_t more = evicted - std::exchange(evicted_[space], evicted);
    to.evicted[space] = state.registry().has_settings(space) ? more : INT32_MAX;
  }
}

void Auditor::describe_leases(const Entry& entry, const Applied& applied, const Store& state,
                              model::LogEntry& to) const {
  const std::optional<Command> command = applied.origin ? decode_command(entry.payload.view()) : std::nullopt;
  const auto* revoked = command ? std::get_if<EndLeaseOp>(std::get_if<LeaseOp>(&command->op)) : nullptr;
  for (const auto& [number, lease] : model_.state().leases) {
    if (lease.expires_ms > entry.stamp.lease_ms) continue;
    const LeaseId id{static_cast<uint64_t>(number)};
    const std::optional<KeyView> stored = state.get(kLeaseNamespace, to_hex(id.value));
    const bool is_revoked =
        revoked != nullptr && revoked->id == id && applied.result.outcome == patronus::Outcome::kOk;
    if (is_revoked || (stored && stored->create_revision < entry.index)) to.overdue_leases.insert(number);
    const Keys::Attachments& all = state.kv().attachments();
    for (auto at = all.lower_bound({id, "", ""}); at != all.end() && at->item.lease() == id; ++at)
      to.cleared_lease_keys[number] += state.kv().space(at->ns).is_cleared(at->item.view()) ? 1 : 0;
  }
}

// Histories share their budget, so what they keep depends on when the steps are made.
void Auditor::describe_long_writes(const Store& stepwise, model::LogEntry& to) {
  const uint64_t dropped = stepwise.change_log().dropped_bytes();
  // A restore may replace the object that counts.
  const uint64_t earlier = std::exchange(dropped_history_, dropped);
  to.desired_history_bytes = static_cast<int64_t>(stepwise.change_log().shared_bytes() + dropped -
                                                  (earlier <= dropped ? earlier : 0));
  for (auto& [space, usage] : to.usage) {
    usage.history_bytes = static_cast<int64_t>(stepwise.change_log().bytes(space));
    usage.oldest = static_cast<int64_t>(stepwise.change_log().of(space).oldest().value);
  }
  for (const auto& [space, hold] : stepwise.kv().holds()) {
    to.halfway.insert(space);
    const auto usage = to.usage.find(space);
    if (usage == to.usage.end()) continue;
    // Keys that have expired since its first entry are still there.
    if (hold.revision == stepwise.applied()) {
      held_key_bytes_[space] = usage->second.bytes - usage->second.held_bytes;
    } else {
      to.held.insert(space);
      usage->second.held_bytes = static_cast<int64_t>(stepwise.kv().space(space).lease_bytes);
      usage->second.bytes = held_key_bytes_.at(space) + usage->second.held_bytes;
    }
  }
  for (const auto& [space, usage] : to.usage)
    to.ended_lock_bytes[space] =
        static_cast<int64_t>(stepwise.kv().space(space).lease_bytes) - usage.held_bytes;
}

void Auditor::after_commit(const Entry& entry, const Applied& applied, const Store& state,
                           const Store& stepwise, Instant now) {
  if (!is_on_) return;
  // The keys that a long write deletes count in the cluster's quota until its steps have removed them.
  model::LogEntry result{.lease_ms = entry.stamp.lease_ms,
                         .wall_ms = entry.stamp.wall_ms,
                         .used_bytes = static_cast<int64_t>(std::max(state.bytes(), stepwise.bytes()))};
  result.has_usernames = state.version() >= protocol::kUsernames;
  result.is_closed = state.version() >= protocol::kClosedAccess;
  // A write that its node has given up is void if it arrives after later ones of that node. If another write
  // were, its response would fit no revision.
  if (applied.origin && applied.result.outcome != patronus::Outcome::kRefused) {
    const Command command = decode_command(entry.payload.view()).value();
    describe_command(command, applied.result, result);
    if (const auto* imported = std::get_if<ImportEtcdOp>(&command.op);
        imported != nullptr && !imported->leases.empty() && !result.lacked_quota)
      result.chosen_id =
          to_hex(state.registry().etcd_numbering(imported->ns).stored_id(imported->leases[0].id).value);
  }
  if (const ApiToken* token = state.registry().token(result.chosen_id))
    result.chosen_number = token->created_wall_ms;
  if (const std::optional<Restoration>& restored = state.staging().last();
      restored && restored->revision == entry.index) {
    result.restored = static_cast<int64_t>(restored->begun.snapshot.value);
    if (!restored->begun.selection.empty()) result.restored_spaces.emplace();
    for (const RestoredNamespace& selected : restored->begun.selection)
      result.restored_spaces->insert(selected.to);
    result.restore_began_ms = restored->began_lease_ms;
  }
  describe_namespaces(state, result);
  describe_leases(entry, applied, state, result);
  result.follows_long_write =
      std::exchange(has_long_write_, !stepwise.kv().holds().empty() || stepwise.kv().attachments().size() !=
                                                                           state.kv().attachments().size());
  describe_long_writes(stepwise, result);
  model_.commit(result, (now - Instant{}) / 1ms);
}

}  // namespace patronus::sim
