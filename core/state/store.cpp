#include "core/state/store.h"

#include <algorithm>
#include <type_traits>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/configuration.h"
#include "core/state/accounts/usernames.h"
#include "core/state/applications/application_writes.h"
#include "core/state/audit/access_changes.h"
#include "core/state/audit/audit.h"
#include "core/state/kv/writes.h"
#include "core/state/redis/writes.h"
#include "core/state/rights/consequences.h"
#include "core/state/rights/write_rights.h"

namespace patronus {
namespace {

// The component applies these operations.
template <typename Component, typename Op>
concept Applies = requires(Component& component, const Op& op) { component.apply(op, Index{}, Stamp{}); };

template <typename... Components, typename Op>
WriteResult apply_operation(std::tuple<Components...>& components, const Op& op, Index at,
                            const Stamp& stamp) {
  static_assert((size_t{0} + ... + (Applies<Components, Op> ? 1 : 0)) == 1,
                "one component applies each operation");
  WriteResult result;
  const auto try_it = [&](auto& component) {
    if constexpr (Applies<decltype(component), Op>) result = component.apply(op, at, stamp);
  };
  (try_it(std::get<Components>(components)), ...);
  return result;
}

// Visits the component of the bundled application that applies the operation, if there is one.
void with_bundled_owner(const auto& components, const WriteOp& op, const auto& visit) {
  each_bundled(components, [&]<typename Component>(const Component& component) {
    std::visit(
        [&]<typename Op>(const Op& own) {
          if constexpr (Applies<Component, Op>) visit(component, own);
        },
        op);
  });
}

// True if the write switches to another secret without keeping every derived key, because one was made after
// the write.
bool changes_derived_key(const BatchOp& op, const StateView& state) {
  if (op.ns != kConfigNamespace || op.then.empty() || op.then.front().key != kSecretKey) return false;
  const auto record_in = [](std::string_view value) {
    return deserialized<SecretRecord>(value).value_or(SecretRecord{});
  };
  const SecretRecord wanted = record_in(op.then.front().value.view());
  if (wanted.active == record_in(state.get(op.ns, kSecretKey).value_or(KeyView{}).value).active) return false;
  const std::vector<std::string> inputs = state.derived_key_inputs();
  state.meter().add(inputs.size() * (1 + wanted.kept.size()) * limits::kLookedKeyWork);
  return std::ranges::any_of(inputs, [&](const std::string& input) {
    return std::ranges::none_of(wanted.kept, [hash = hash64(input)](const KeptKey& kept) {
      return std::ranges::binary_search(kept.only_for, hash);
    });
  });
}

}  // namespace

Applied Store::apply(const Entry& entry) {
  PATRONUS_ASSERT(entry.index == applied().next(), "entries are applied in order, each once");
  advance(base_, entry);
  follow_version();
  meter().add(limits::kRequestWork + work_of_bytes(entry.payload.size()));
  each_component(*this, [&](auto& component) {
    if constexpr (requires { component.expire(entry.stamp); }) component.expire(entry.stamp);
  });
  Applied applied;
  if (const std::optional<NextExpiry> next = kv().next_expiry(); next && next->lease_ms <= kv().lease_ms()) {
    Transaction keys(of<Keys>(), of<ChangeLog>(), terms(entry.stamp, &applied.news));
    remove_expired(keys);
  }
  switch (entry.kind) {
    case EntryKind::kLeader:
      of<LeaderHistory>().note(entry);
      break;
    case EntryKind::kConfiguration:
      if (base_.configuration_index != entry.index) break;  // it can't be decoded
      if (of<Members>().note(*base_.configuration, entry.index)) {
        Transaction keys(of<Keys>(), of<ChangeLog>(), terms(entry.stamp));
        skip_lost_tokens(keys);
        of<Replicas>().forget_all();
      }
      keep_windows();
      break;
    case EntryKind::kCommand: {
      std::optional<Command> command = command_in(entry.payload.view());
      // Leaders check what they append. A faulty one must not be able to stop the cluster.
      applied.is_malformed = !command;
      if (!command) break;
      applied.origin = command->origin;
      if (const auto* redis = std::get_if<RedisOp>(&command->op)) applied.request_hash = redis->request_hash;
      // Deduplication doesn't learn of it, so its node can send the same command again.
      if (holds_back(command->op)) {
        applied.result = refused(Outcome::kHeldBack);
        break;
      }
      const std::string changes = bundled_changes(command->op);
      const std::string access = version() >= protocol::kAuditedAccess
                                     ? describe_access_change(command->op, accounts(), kv(), version())
                                     : "";
      const Audited by_state = audit_by_state(*command, *this);
      applied.result = execute(*command, entry.stamp, applied);
      of<ChangeLog>().follow(version());
      follow_version();
      if (std::holds_alternative<ReplicaOp>(command->op)) keep_windows();
      // A stored response belongs to an earlier entry: this one did nothing.
      if (applied.result.revision == entry.index) {
        if (!applied.audit_record)
          applied.audit_record = audit_of(*command, applied.result, entry.stamp, version(), by_state);
        if (std::optional<AuditRecord>& record = applied.audit_record; record) {
          if (!changes.empty()) record->add_changes(changes);
          if (!access.empty()) record->detail = access;
          if (version() >= protocol::kExactAudit) record->user_name = principal_name(*this, record->user);
          of<AuditLog>().add(*record);
        }
        applied.x_request_id = std::move(command->x_request_id);
      }
      break;
    }
  }
  if (next_.keys) next_.keys->follow(of<Keys>());
  return applied;
}

void Store::follow_version() {
  each_bundled(components_, [&](auto& component) { component.follow(version()); });
}

std::string Store::bundled_changes(const WriteOp& op) const {
  std::string changes;
  if (version() < protocol::kAuditedValues) return changes;
  with_bundled_owner(components_, op, [&](const auto& component, const auto& own) {
    if constexpr (requires { component.describe_changes(own); }) changes = component.describe_changes(own);
  });
  return changes;
}

void Store::keep_windows() {
  std::vector<Incarnation> origins = replicas().origins();
  for (const Member& member : members().configuration().members) origins.push_back(member.incarnation);
  of<Deduplication>().set_origins(origins);
}

std::optional<Command> Store::command_in(std::string_view bytes) const {
  std::optional<Command> command = decode_command(bytes);
  if (command && protocol_of_command(bytes) > version() &&
      !std::holds_alternative<RaiseVersionOp>(command->op))
    command.reset();
  return command;
}

void Store::skip_revisions(uint64_t count) {
  base_.index = Index{base_.index.value + count};
  of<ChangeLog>().forget(base_.index, registry());
}

Terms Store::terms(const Stamp& stamp, std::vector<News>* news) const {
  return {.at = applied(),
          .version = version(),
          .wall_ms = stamp.wall_ms,
          .others_bytes = bytes_besides_keys() + reserved_bytes(),
          .returned_max = limits::kBatchResultBytesMax,
          .news = news,
          .remove_holder = redis::remove_holder};
}

Outcome Store::authorize(const Command& command, const Stamp& stamp, Terms& terms) const {
  const Authority& authority = *command.authority;
  const Outcome by_role = MUTANT(kNoCheckAtApply) ? Outcome::kOk : check(authority, stamp);
  if (version() < protocol::kNamespaces || by_role == Outcome::kUnauthorized) return by_role;
  const std::optional<Principal> who = principal(authority.user, authority.session.empty());
  const std::optional<bool> by_namespace = who ? permits(registry(), *who, command.op) : std::nullopt;
  if (!by_namespace) return authority.role == UserRole::kViewer ? Outcome::kOk : by_role;
  terms.caller = who;
  return *by_namespace || MUTANT(kNoGrantCheckAtApply) ? Outcome::kOk : Outcome::kForbidden;
}

WriteResult Store::execute(const Command& command, const Stamp& stamp, Applied& applied) {
  Terms own = terms(stamp, &applied.news);
  BegunJob begun;
  if (may_begin_long_write()) own.begun = &begun;
  // The origin has seen the first one in the log and has answered; nobody waits for a second one.
  const bool is_first = of<Deduplication>().note(command.origin, version()) == Deduplication::Verdict::kFirst;
  Outcome outcome = !is_first           ? Outcome::kRefused
                    : command.authority ? authorize(command, stamp, own)
                                        : Outcome::kOk;
  if (outcome == Outcome::kOk && command.idempotency) {
    // Steps of a restore can be repeated safely, and the Redis protocol knows no such keys.
    const bool may_be_keyed = !std::holds_alternative<RestoreOp>(command.op) &&
                              !std::holds_alternative<EditOp>(command.op) &&
                              !std::holds_alternative<RedisOp>(command.op);
    if (!may_be_keyed) outcome = Outcome::kRefused;
  }
  const bool is_keyed = outcome == Outcome::kOk && command.idempotency;
  WriteResult result = is_keyed                  ? execute_keyed(command, stamp, own, applied)
                       : outcome == Outcome::kOk ? execute_once(command, stamp, own, applied)
                                                 : refused(outcome);
  if (!is_keyed) result.revision = own.at;
  applied.is_long = begun.job != nullptr;
  if (applied.is_long) begin_long_write(command, std::move(begun));
  return result;
}

WriteResult Store::execute_keyed(const Command& command, const Stamp& stamp, Terms& terms, Applied& applied) {
  const IdempotencyKey& key = *command.idempotency;
  KeyedWrites& responses = of<KeyedWrites>();
  // A stored response is returned unchanged, with its original revision.
  if (std::optional<WriteResult> stored = responses.answer(key); stored && !MUTANT(kForgetKeyedAnswers))
    return *stored;
  if (std::optional<WriteResult> refusal = responses.make_room(key.user, stamp)) return *refusal;
  terms.returned_max = limits::kKeyedAnswerBytesMax;
  WriteResult result = execute_once(command, stamp, terms, applied);
  result.revision = terms.at;
  // A refusal for lack of space says nothing about the request, so it may be tried again with the same key.
  if (result.outcome == Outcome::kQuotaExceeded || result.outcome == Outcome::kRefused) return result;
  responses.keep(key, result, stamp);
  return result;
}

WriteResult Store::execute_once(const Command& command, const Stamp& stamp, const Terms& terms,
                                Applied& applied) {
  Transaction keys(of<Keys>(), of<ChangeLog>(), terms);
  bool fits = true;
  bool settles =
      std::holds_alternative<RestoreOp>(command.op) || std::holds_alternative<RaiseVersionOp>(command.op);
  with_bundled_owner(components_, command.op, [&](const auto& component, const auto& own) {
    fits = component.fits(own, keys.room());
    settles = true;
  });
  if (!fits) return refused(Outcome::kQuotaExceeded);
  if (corrects_time(command.op)) {
    each_component(*this, [&](auto& component) {
      if constexpr (requires { component.set_back(stamp); }) component.set_back(stamp);
    });
  }
  // A leader proposes it whenever anything is due.
  const auto* account = std::get_if<AccountOp>(&command.op);
  if (account != nullptr && std::holds_alternative<ExpireSessionsOp>(*account) &&
      terms.version >= protocol::kNamespaces)
    tidy_up(keys);
  if (const Outcome name = account != nullptr ? check_username(*account, kv()) : Outcome::kOk;
      name != Outcome::kOk)
    return refused(name);
  const auto* batch = std::get_if<BatchOp>(&command.op);
  if (batch != nullptr && terms.version >= protocol::kClosedAccess && changes_derived_key(*batch, *this))
    return refused(Outcome::kRefused);
  const std::optional<UserRole> role = account != nullptr ? role_before(*account, accounts()) : std::nullopt;
  each_bundled(components_, [&](auto& component) { component.count_work_in(&meter()); });
  WriteResult result = std::visit(
      [&](const auto& op) {
        if constexpr (std::is_same_v<decltype(op), const RestoreOp&>) {
          return execute_restore(op, command.authority, stamp);
        } else if constexpr (std::is_same_v<decltype(op), const RedisOp&>) {
          return execute_redis(op, keys);
        } else if constexpr (std::is_same_v<decltype(op), const LongStepOp&>) {
          execute_step(command, stamp, applied);
          return WriteResult{};
        } else if constexpr (requires { run(op, keys); }) {
          return run(op, keys);
        } else {
          const uint64_t touched = rows_touched();
          WriteResult own = apply_operation(components_, op, terms.at, stamp);
          meter().add((rows_touched() - touched) * limits::kChangedRowWork);
          return own;
        }
      },
      command.op);
  if (result.outcome == Outcome::kOk && version() >= protocol::kUsernames) {
    const std::string_view caller = command.authority ? std::string_view(command.authority->user) : "";
    if (account != nullptr) {
      settle_username(*account, result, of<Accounts>(), keys);
      follow_accounts(*account, role, caller, of<Accounts>(), keys);
    } else if (batch != nullptr && is_system_namespace(batch->ns)) {
      follow_system_keys(*batch, caller, of<Accounts>(), keys);
    } else if (std::holds_alternative<RaiseVersionOp>(command.op)) {
      name_all_users(of<Accounts>(), keys);
      if (terms.version < protocol::kClosedAccess && version() >= protocol::kClosedAccess)
        close_access(members().configuration(), of<Accounts>(), keys);
    }
  }
  if (settles) {
    const uint64_t touched = rows_touched();
    each_bundled(components_, [&](auto& component) { component.settle(version(), terms.at, stamp); });
    meter().add((rows_touched() - touched) * limits::kChangedRowWork);
  }
  each_bundled(components_, [](auto& component) { component.count_work_in(nullptr); });
  const std::string* ns = namespace_of(command.op);
  if (keys.has_changed_keys() && ns != nullptr && terms.caller && terms.caller->token == nullptr)
    applied.audit_record = audit_of_keys(terms.caller->id, *ns, terms.at, stamp, of<AuditLog>());
  return result;
}

uint64_t Store::hash() const {
  uint64_t hash = applied().value;
  each_component(*this, [&](const auto& component) { hash += component.hash(); });
  return hash;
}

}  // namespace patronus
