// Executes the operations on leases and locks (leases.h).
#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/leases/lease_ends.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/leases/lock_place.h"
#include "core/state/kv/limits.h"
#include "core/state/kv/writes.h"

namespace patronus {
namespace {

// A fencing token is a wall time in milliseconds. Its higher bits count how often the cluster was lost and
// recovered from an older state. Tokens stay exact in JavaScript for about a thousand recoveries.
constexpr uint64_t kOneLoss = uint64_t{1} << 43;  // in milliseconds, the year 2248
uint64_t losses_in(FencingToken token) { return token.value / kOneLoss * kOneLoss; }

FencingToken token_after(FencingToken last, int64_t wall_ms) {
  const FencingToken by_time{losses_in(last) + static_cast<uint64_t>(wall_ms)};
  return MUTANT(kTokensByClock) ? by_time : std::max(last.next(), by_time);
}

// The last token is stored, because the cluster's wall time can go backwards.
FencingToken last_token(const Transaction& keys) {
  const std::optional<KeyView> last = keys.keys().find(kLockNamespace, kLastTokenKey);
  return last ? Leases::token_of(*last) : FencingToken{};
}

// Stores the token as the value of a lock's queue entry, or of kLastTokenKey.
void put_token(KeyView content, FencingToken token, Transaction& keys) {
  std::string value;
  Writer(value).u64(token.value);
  content.value = value;
  keys.put(kLockNamespace, content);
}

// nullopt if the lease doesn't exist or has ended.
std::optional<StoredLease> stored_lease(LeaseId id, const Transaction& keys) {
  const std::optional<KeyView> entry = keys.keys().get(kLeaseNamespace, to_hex(id.value));
  return entry ? std::optional(StoredLease::of(entry->value)) : std::nullopt;
}

// An ended lease keeps its id until all its keys are deleted.
bool is_taken(LeaseId id, const Transaction& keys) {
  return keys.keys().find(kLeaseNamespace, to_hex(id.value)) || Leases(keys.keys()).first_of(id) != nullptr;
}

StoredLease new_lease(const Lease& lease, const Transaction& keys) {
  const std::optional<Principal>& caller = keys.terms().caller;
  return {lease, caller ? std::optional(keys.keys().registry().scope_of(*caller)) : std::nullopt};
}

bool is_out_of_scope(const StoredLease& stored, const Transaction& keys) {
  const std::optional<Principal>& caller = keys.terms().caller;
  return caller && stored.scope && !keys.keys().registry().covers(*caller, *stored.scope);
}

// The refusal if a new lease or queue entry would exceed the quota of namespace `owner` or of the cluster.
std::optional<WriteResult> quota_refusal(std::string_view owner, const Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  if (const std::optional<Room> own = keys.room_of(owner); own && own->system == 0)
    return namespace_is_full(owner, registry.budget_of(owner).quota.value());
  if (limits::kLeaseRoomBytes > keys.room().system) return refused(Outcome::kQuotaExceeded);
  return std::nullopt;
}

// Creates or renews the lease. It ends after `left_ms`.
void set_lease(LeaseId id, StoredLease stored, int64_t left_ms, Transaction& keys) {
  stored.ends_by_entry = keys.terms().version >= protocol::kLargeBatches;
  keys.put(kLeaseNamespace, {to_hex(id.value), stored.encoded(), "", keys.keys().lease_ms() + left_ms});
}

// Below protocol::kLargeBatches, readers stop seeing the lease's keys at once, and each entry deletes a
// limited number of them.
void end_lease(LeaseId id, const StoredLease& stored, Transaction& keys) {
  if (Leases(keys.keys()).first_of(id) == nullptr) return keys.remove(kLeaseNamespace, to_hex(id.value));
  if (keys.terms().version >= protocol::kLargeBatches) return end_lease_with_keys(id, keys);
  set_lease(id, stored, 0, keys);
  remove_expired(keys);
}

WriteResult execute(const GrantLeaseOp& op, Transaction& keys) {
  if (is_taken(op.id, keys)) return refused(Outcome::kExists);
  const StoredLease stored = new_lease({op.ttl_ms, false}, keys);
  if (auto refusal = quota_refusal(Leases::owner_of(kLeaseNamespace, {"", stored.encoded()}), keys))
    return *refusal;
  set_lease(op.id, stored, op.ttl_ms, keys);
  return done(to_hex(op.id.value));
}

WriteResult execute(const RenewLeaseOp& op, Transaction& keys) {
  const std::optional<StoredLease> stored = stored_lease(op.id, keys);
  if (!stored) return refused(Outcome::kNoSuchLease);
  if (is_out_of_scope(*stored, keys)) return refused(Outcome::kOutOfScope);
  if (!MUTANT(kForgetRenewal)) set_lease(op.id, *stored, stored->lease.ttl_ms, keys);
  return done(to_hex(op.id.value));
}

WriteResult execute(const EndLeaseOp& op, Transaction& keys) {
  const std::optional<StoredLease> stored = stored_lease(op.id, keys);
  if (!stored) return refused(Outcome::kNoSuchLease);
  // The scope doesn't tell which private namespaces the creator has used, and some leases have none.
  const std::optional<Principal>& caller = keys.terms().caller;
  const bool is_stranger = caller && (!stored->scope || stored->scope->creator != caller->id);
  // Programs of version 1 share such leases, and know no private namespaces.
  const bool is_shared = !stored->scope && keys.terms().version >= protocol::kUnscopedLeases;
  if (is_out_of_scope(*stored, keys) ||
      (is_stranger && !Leases(keys.keys()).may_delete_all(*caller, op.id, is_shared)))
    return refused(Outcome::kOutOfScope);
  end_lease(op.id, *stored, keys);
  return done(to_hex(op.id.value));
}

WriteResult execute(const AcquireLockOp& op, Transaction& keys) {
  if (lock_fault(op.lock)) return refused(Outcome::kRefused);
  const std::optional<StoredLease> existing = stored_lease(op.lease, keys);
  if (!existing && op.ttl_ms == 0) return refused(Outcome::kNoSuchLease);
  if (!existing && is_taken(op.lease, keys)) return refused(Outcome::kExists);
  if (existing && is_out_of_scope(*existing, keys)) return refused(Outcome::kOutOfScope);
  const Leases leases(keys.keys());
  const std::optional<KeyView> own = leases.place_of(op.lock, op.lease);
  const std::optional<KeyView> first = leases.first_place(op.lock);
  const bool is_skipped = MUTANT(kSkipWaiter) && first && first->expires_lease_ms != 0;
  const bool is_free = !first || (own && first->key == own->key) || is_skipped || MUTANT(kGrantHeldLock);
  if (!is_free && !op.waits) {
    if (own) keys.remove(kLockNamespace, own->key);
    return refused(Outcome::kLockHeld);
  }
  if (auto refusal = own ? std::nullopt : quota_refusal(namespace_of_lock(op.lock), keys)) return *refusal;
  const FencingToken token =
      own ? Leases::token_of(*own) : token_after(last_token(keys), keys.terms().wall_ms);
  if (!own) put_token({kLastTokenKey}, token, keys);
  const StoredLease stored = existing ? *existing : new_lease({op.ttl_ms, true}, keys);
  const int64_t ttl_ms = stored.lease.ttl_ms;
  set_lease(op.lease, stored, is_free ? ttl_ms : std::max(ttl_ms, limits::kLockPlaceMs), keys);
  const int64_t place_ms = MUTANT(kKeepPlaces) ? ttl_ms : limits::kLockPlaceMs;
  put_token({.key = place_key(op.lock, token),
             .expires_lease_ms = keys.expiry_after(is_free ? 0 : place_ms),
             .lease = op.lease},
            token, keys);
  WriteResult result = done(to_hex(op.lease.value), token.value);
  result.succeeded = is_free;
  return result;
}

void remove_place(std::string_view key, LeaseId lease, Transaction& keys) {
  keys.remove(kLockNamespace, key);
  const std::optional<StoredLease> stored = stored_lease(lease, keys);
  if (stored && stored->lease.is_locks && Leases(keys.keys()).first_of(lease) == nullptr)
    end_lease(lease, *stored, keys);
}

WriteResult execute(const ReleaseLockOp& op, Transaction& keys) {
  const Leases leases(keys.keys());
  const bool is_for_other = MUTANT(kReleaseForOthers) && leases.holder(op.lock);
  const std::string key = place_key(op.lock, is_for_other ? leases.holder(op.lock) : op.token);
  const std::optional<KeyView> entry = keys.keys().get(kLockNamespace, key);
  const bool matches = entry && (!op.lease || entry->lease == op.lease);
  if (!matches || (op.only_place && entry->expires_lease_ms == 0)) return refused(Outcome::kLockLost);
  remove_place(key, entry->lease, keys);
  return {};
}

}  // namespace

WriteResult run(const LeaseOp& op, Transaction& keys) {
  WriteResult result = std::visit([&](const auto& operation) { return execute(operation, keys); }, op);
  keys.commit();
  return result;
}

WriteResult adopt_lease(const GrantLeaseOp& op, std::string_view ns, Transaction& keys) {
  keys.keys().meter().add(limits::kRedisChangeWork);
  if (const std::optional<StoredLease> stored = stored_lease(op.id, keys)) {
    // Below protocol::kEtcdImports, an administrator's import leaves leases that name no namespace.
    const bool is_limited = stored->scope && !stored->scope->namespaces.empty();
    const bool is_own =
        is_limited ? stored->scope->names(ns) : !Leases(keys.keys()).keys_of(op.id, ns, 1).empty();
    if (!is_own) return refused(Outcome::kExists);
    return execute(RenewLeaseOp{op.id}, keys);
  }
  if (!op.id || is_taken(op.id, keys)) return refused(Outcome::kExists);
  if (auto refusal = quota_refusal(ns, keys)) return *refusal;
  const std::optional<Principal>& caller = keys.terms().caller;
  const LeaseScope scope{caller ? std::string(caller->id) : "", false, {std::string(ns)}, std::string(ns)};
  set_lease(op.id, {{op.ttl_ms, false}, scope}, op.ttl_ms, keys);
  return {};
}

size_t drop_locks(std::string_view ns, size_t count_max, Transaction& keys) {
  std::vector<std::pair<std::string, LeaseId>> places;
  const auto& items = keys.keys().space(kLockNamespace).items;
  const std::string prefix = std::string(ns) + '/';
  for (auto at = items.lower_bound(prefix);
       at != items.end() && at->key().starts_with(prefix) && places.size() < count_max; ++at)
    places.emplace_back(at->key(), at->lease());
  keys.keys().meter().add(places.size() * 2 * limits::kDeletedKeyWork);
  for (const auto& [key, lease] : places) remove_place(key, lease, keys);
  return places.size();
}

void skip_lost_tokens(Transaction& keys) {
  if (MUTANT(kRepeatLostTokens)) return;
  put_token({kLastTokenKey}, FencingToken{losses_in(last_token(keys)) + kOneLoss}, keys);
  keys.commit();
}

}  // namespace patronus
