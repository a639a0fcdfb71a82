#include "core/state/store.h"

#include <algorithm>
#include <type_traits>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/configuration.h"
#include "core/state/audit/audit.h"
#include "core/state/operation_table.h"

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

}  // namespace

Applied Store::apply(const Entry& entry) {
  PATRONUS_ASSERT(entry.index == applied().next(), "entries are applied in order, each once");
  advance(base_, entry);
  each_component(*this, [&](auto& component) {
    if constexpr (requires { component.expire(entry.stamp); }) component.expire(entry.stamp);
  });
  of<Keys>().expire(entry.stamp, entry.index, of<ChangeLog>());
  Applied applied;
  switch (entry.kind) {
    case EntryKind::kLeader:
      of<LeaderHistory>().note(entry);
      break;
    case EntryKind::kConfiguration:
      if (base_.configuration_index != entry.index) break;  // it can't be decoded
      of<Deduplication>().set_members(*base_.configuration);
      if (of<Members>().note(*base_.configuration, entry.index))
        of<Keys>().skip_lost_tokens({entry.index, rooms(), 0, of<ChangeLog>()});
      break;
    case EntryKind::kCommand: {
      std::optional<Command> command = command_in(entry.payload.view());
      // Leaders check what they append. A faulty one must not be able to stop the cluster.
      applied.is_malformed = !command;
      if (!command) break;
      applied.origin = command->origin;
      applied.result = execute(*command, entry.index, entry.stamp);
      // A stored response belongs to an earlier entry: this one did nothing.
      if (applied.result.revision == entry.index) {
        applied.audit_record = audit_of(*command, applied.result, entry.stamp);
        if (applied.audit_record) of<Tables>().note(AuditRecord(*applied.audit_record));
        applied.x_request_id = std::move(command->x_request_id);
      }
      break;
    }
  }
  return applied;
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
  of<ChangeLog>().forget(base_.index);
}

Outcome Store::check(const Authority& authority, const Stamp& stamp) const {
  return authority.session.empty() ? check_token(authority, stamp) : accounts().check(authority, stamp);
}

Outcome Store::check_token(const Authority& authority, const Stamp& stamp) const {
  const std::optional<ApiToken> token = api_token(authority.user);
  if (!token || has_expired(*token, stamp)) return Outcome::kUnauthorized;
  return token->role >= authority.role ? Outcome::kOk : Outcome::kForbidden;
}

std::optional<ApiToken> Store::api_token(std::string_view id) const {
  const Record* record = get(kApiTokenNamespace, id);
  return record == nullptr ? std::nullopt : decode_api_token(record->value.view());
}

size_t Store::bytes() const {
  size_t bytes = 0;
  each_component(*this, [&](const auto& component) { bytes += component.quota_bytes(); });
  return bytes;
}

size_t Store::quota() const { return CEILING(kStateBytes, limits::kStateBytesMax); }

WriteResult Store::execute(const Command& command, Index at, const Stamp& stamp) {
  WriteResult result;
  result.revision = at;
  if (of<Deduplication>().note(command.origin) != Deduplication::Verdict::kFirst) {
    // The origin has seen the first one in the log and has answered; nobody waits for this one.
    result.outcome = Outcome::kRefused;
    return result;
  }
  if (command.authority) {
    result.outcome = MUTANT(kNoCheckAtApply) ? Outcome::kOk : check(*command.authority, stamp);
    if (result.outcome != Outcome::kOk) return result;
  }
  if (command.idempotency) {
    // Steps of a restore can be repeated safely, and the Redis protocol knows no such keys.
    const bool may_be_keyed =
        !std::holds_alternative<RestoreOp>(command.op) && !std::holds_alternative<EditOp>(command.op);
    if (may_be_keyed) return execute_keyed(command, at, stamp);
    result.outcome = Outcome::kRefused;
    return result;
  }
  result = execute_once(command, at, stamp, limits::kBatchResultBytesMax);
  result.revision = at;
  return result;
}

WriteResult Store::execute_keyed(const Command& command, Index at, const Stamp& stamp) {
  const IdempotencyKey& key = *command.idempotency;
  KeyedWrites& responses = of<KeyedWrites>();
  // A stored response is returned unchanged, with its original revision.
  if (std::optional<WriteResult> stored = responses.answer(key); stored && !MUTANT(kForgetKeyedAnswers))
    return *stored;
  if (std::optional<WriteResult> refusal = responses.make_room(key.user, stamp)) return *refusal;
  WriteResult result = execute_once(command, at, stamp, limits::kKeyedAnswerBytesMax);
  result.revision = at;
  // A refusal for lack of space says nothing about the request, so it may be tried again with the same key.
  if (result.outcome == Outcome::kQuotaExceeded || result.outcome == Outcome::kRefused) return result;
  responses.keep(key, result, stamp);
  return result;
}

WriteResult Store::execute_once(const Command& command, Index at, const Stamp& stamp, size_t returned_max) {
  const Room room = rooms();
  const bool fits = visit_operation(command.op, [&](const auto& op, const auto& row) {
    // To change a site or policy adds little, and their number is limited.
    if constexpr (requires { op.create; }) {
      if (!op.create) return row.room <= room.leased;
    }
    return row.room <= room.ordinary;
  });
  if (!fits) return refused(Outcome::kQuotaExceeded);
  if (corrects_time(command.op)) {
    each_component(*this, [&](auto& component) {
      if constexpr (requires { component.set_back(stamp); }) component.set_back(stamp);
    });
  }
  return std::visit(
      [&](const auto& op) {
        if constexpr (std::is_same_v<decltype(op), const RestoreOp&>) {
          return execute_restore(op, command.authority, at, stamp);
        } else if constexpr (requires(Keys keys, KeyWrite write) { keys.apply(op, write); }) {
          return of<Keys>().apply(op, KeyWrite{at, room, returned_max, of<ChangeLog>()});
        } else {
          return apply_operation(components_, op, at, stamp);
        }
      },
      command.op);
}

std::optional<NextExpiry> Store::next_expiry() const {
  NextExpiry next{limits::kStampMax, 0};
  each_component(*this, [&](const auto& component) {
    if constexpr (requires { component.next_expiry(); }) {
      const std::optional<NextExpiry> own = component.next_expiry();
      if (own) next = {std::min(next.lease_ms, own->lease_ms), next.count + own->count};
    }
  });
  return next.count == 0 ? std::nullopt : std::optional(next);
}

uint64_t Store::hash() const {
  uint64_t hash = applied().value;
  each_component(*this, [&](const auto& component) { hash += component.hash(); });
  return hash;
}

}  // namespace patronus
