// Leases and locks. They are keys of the system, so that expiry, quota, checkpoints, snapshots and hash work
// for them as for all keys:
//
//   _leases  id in hexadecimal             expires when the lease ends; its value is a Lease
//   _locks   lock, '\n', fencing token     a place in the lock's queue. It belongs to the client's lease; its
//                                          value is the token
//   _locks   '\n'                          the last token of any lock
//
// Each new place gets a higher token than all before it, so a queue is in order of arrival. The first place
// that hasn't expired holds the lock, or may take it. A waiting client's place expires after kLockPlaceMs.
// Once the client has taken the lock, expires_lease_ms is 0, and the place ends only with the lease.
#include <algorithm>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"
#include "core/state/kv/lock_place.h"

namespace patronus {
namespace {

constexpr std::string_view kLastTokenKey = "\n";

// Of a place, or of kLastTokenKey.
FencingToken token_of(const Record& record) { return FencingToken{Reader(record.value.view()).u64()}; }

Blob value_of(FencingToken token) {
  std::string bytes;
  Writer(bytes).u64(token.value);
  return Blob(std::move(bytes));
}

// The bits above the time count how often the cluster was lost and continued from an older state. JavaScript
// reads a token exactly until there were a thousand such losses.
constexpr uint64_t kOneLoss = uint64_t{1} << 43;  // in milliseconds, the year 2248
uint64_t losses_in(FencingToken token) { return token.value / kOneLoss * kOneLoss; }

FencingToken token_after(FencingToken last, int64_t wall_ms) {
  const FencingToken by_time{losses_in(last) + static_cast<uint64_t>(wall_ms)};
  return MUTANT(kTokensByClock) ? by_time : std::max(last.next(), by_time);
}

Lease content_of(const Record& record) { return deserialized<Lease>(record.value.view()).value_or(Lease{}); }

}  // namespace

std::optional<std::string> lock_fault(std::string_view lock) {
  const size_t slash = lock.find('/');
  if (slash == std::string_view::npos) return "a lock is named by its namespace, '/' and its name";
  if (std::optional<std::string> fault = namespace_fault(lock.substr(0, slash))) return fault;
  const std::string_view name = lock.substr(slash + 1);
  if (name.empty() || name.size() > limits::kLockNameBytesMax)
    return "a lock's name has 1 to " + std::to_string(limits::kLockNameBytesMax) + " bytes";
  if (key_fault(name)) return "a lock's name has no control characters";
  return std::nullopt;
}

std::optional<LeaseId> lease_id(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  LeaseId id;
  for (const char digit : text) {
    const size_t value = kDigits.find(digit);
    if (value == std::string_view::npos) return std::nullopt;
    id.value = id.value << 4 | value;
  }
  return id && text.size() == 16 ? std::optional(id) : std::nullopt;
}

WriteResult Keys::apply(const LeaseOp& op, const KeyWrite& write) {
  return std::visit([&](const auto& one) { return execute(one, write); }, op);
}

const Record* Keys::lease_record(LeaseId id) const { return get(kLeaseNamespace, to_hex(id.value)); }

std::optional<LeaseView> Keys::lease(LeaseId id) const {
  const Record* record = lease_record(id);
  if (record == nullptr) return std::nullopt;
  return LeaseView{content_of(*record).ttl_ms, record->expires_lease_ms};
}

std::vector<LeaseId> Keys::leases() const {
  std::vector<LeaseId> all;
  for_each(kLeaseNamespace, {"", kNoEnd}, SIZE_MAX, [&](const std::string& key, const Record&) {
    all.push_back(lease_id(key).value_or(LeaseId{}));
    return true;
  });
  return all;
}

// Creates or renews the lease. It ends after `left_ms`.
void Keys::set_lease(LeaseId id, const Lease& content, int64_t left_ms, const KeyWrite& write) {
  put(kLeaseNamespace, to_hex(id.value), Blob(serialized(content)), "", {lease_ms_ + left_ms, {}}, write);
}

WriteResult Keys::execute(const GrantLeaseOp& op, const KeyWrite& write) {
  // An ended lease keeps its id until all its keys are deleted.
  if (find(kLeaseNamespace, to_hex(op.id.value)) != nullptr) return refused(Outcome::kExists);
  if (limits::kLeaseRoomBytes > write.room.system) return refused(Outcome::kQuotaExceeded);
  set_lease(op.id, Lease{op.ttl_ms, false}, op.ttl_ms, write);
  return done(to_hex(op.id.value));
}

WriteResult Keys::execute(const RenewLeaseOp& op, const KeyWrite& write) {
  const Record* record = lease_record(op.id);
  if (record == nullptr) return refused(Outcome::kNoSuchLease);
  const Lease content = content_of(*record);
  if (!MUTANT(kForgetRenewal)) set_lease(op.id, content, content.ttl_ms, write);
  return done(to_hex(op.id.value));
}

WriteResult Keys::execute(const EndLeaseOp& op, const KeyWrite& write) {
  if (lease_record(op.id) == nullptr) return refused(Outcome::kNoSuchLease);
  end_lease(op.id, write);
  return done(to_hex(op.id.value));
}

// Readers stop seeing the lease's keys at once. Each entry deletes a limited number of them.
void Keys::end_lease(LeaseId id, const KeyWrite& write) {
  const std::string key = to_hex(id.value);
  const Record* record = find(kLeaseNamespace, key);
  if (record == nullptr) return;
  if (!attached_to(id)) return remove(kLeaseNamespace, key, write.at, write.log);
  set_lease(id, content_of(*record), 0, write);
  remove_expired(write.at, write.log);
}

std::optional<KeyName> Keys::attached_to(LeaseId id) const {
  const auto first = attached_.first_from({id, "", ""});
  if (first == attached_.end() || first->mark != id) return std::nullopt;
  return KeyName{*first->ns, *first->key};
}

std::vector<std::string> Keys::keys_of(LeaseId id, std::string_view ns, size_t count_max) const {
  std::vector<std::string> keys;
  for (auto at = attached_.first_from({id, ns, ""}); at != attached_.end(); ++at) {
    if (at->mark != id || *at->ns != ns || keys.size() == count_max) break;
    keys.push_back(*at->key);
  }
  return keys;
}

const Record* Keys::first_place(std::string_view lock) const {
  const auto places = namespaces_.find(kLockNamespace);
  if (places == namespaces_.end()) return nullptr;
  const std::string prefix = std::string(lock) + kPlaceSeparator;
  const Record* first = nullptr;
  for (auto at = places->second.lower_bound(prefix);
       at != places->second.end() && at->first.starts_with(prefix); ++at) {
    if (is_expired(at->second.record)) continue;
    first = &at->second.record;
    if (!MUTANT(kLastWaiterFirst) || first->expires_lease_ms == 0) break;
  }
  return first;
}

const Record* Keys::place_of(std::string_view lock, LeaseId lease) const {
  const std::string prefix = std::string(lock) + kPlaceSeparator;
  for (auto at = attached_.first_from({lease, kLockNamespace, prefix}); at != attached_.end(); ++at) {
    if (at->mark != lease || *at->ns != kLockNamespace || !at->key->starts_with(prefix)) return nullptr;
    if (const Record* record = get(*at->ns, *at->key)) return record;
  }
  return nullptr;
}

bool Keys::may_take(std::string_view lock, FencingToken token) const {
  const Record* first = first_place(lock);
  return first != nullptr && token_of(*first) == token;
}

FencingToken Keys::holder(std::string_view lock) const {
  const Record* first = first_place(lock);
  const bool is_taken = first != nullptr && (first->expires_lease_ms == 0 || MUTANT(kWriteBeforeTaking));
  return is_taken ? token_of(*first) : FencingToken{};
}

// It is stored because the cluster's wall time can be set back.
FencingToken Keys::last_token() const {
  const Record* last = find(kLockNamespace, kLastTokenKey);
  return last == nullptr ? FencingToken{} : token_of(*last);
}

void Keys::set_last_token(FencingToken token, const KeyWrite& write) {
  put(kLockNamespace, kLastTokenKey, value_of(token), "", {}, write);
}

void Keys::skip_lost_tokens(const KeyWrite& write) {
  if (!MUTANT(kRepeatLostTokens)) set_last_token(FencingToken{losses_in(last_token()) + kOneLoss}, write);
}

WriteResult Keys::execute(const AcquireLockOp& op, const KeyWrite& write) {
  if (lock_fault(op.lock)) return refused(Outcome::kRefused);
  const Record* lease = lease_record(op.lease);
  if (lease == nullptr && op.ttl_ms == 0) return refused(Outcome::kNoSuchLease);
  if (lease == nullptr && find(kLeaseNamespace, to_hex(op.lease.value)) != nullptr)
    return refused(Outcome::kExists);
  const Record* own = place_of(op.lock, op.lease);
  const Record* first = first_place(op.lock);
  const bool is_skipped = MUTANT(kSkipWaiter) && first != nullptr && first->expires_lease_ms != 0;
  const bool is_free = first == nullptr || first == own || is_skipped || MUTANT(kGrantHeldLock);
  if (!is_free && !op.waits) {
    if (own != nullptr) remove(kLockNamespace, place_key(op.lock, token_of(*own)), write.at, write.log);
    return refused(Outcome::kLockHeld);
  }
  if (own == nullptr && limits::kLeaseRoomBytes > write.room.system) return refused(Outcome::kQuotaExceeded);
  const FencingToken token = own == nullptr ? token_after(last_token(), wall_ms_) : token_of(*own);
  if (own == nullptr) set_last_token(token, write);
  const Lease content = lease == nullptr ? Lease{op.ttl_ms, true} : content_of(*lease);
  set_lease(op.lease, content, is_free ? content.ttl_ms : std::max(content.ttl_ms, limits::kLockPlaceMs),
            write);
  const int64_t place_ms = MUTANT(kKeepPlaces) ? content.ttl_ms : limits::kLockPlaceMs;
  const int64_t expires_lease_ms = is_free ? 0 : lease_ms_ + place_ms;
  put(kLockNamespace, place_key(op.lock, token), value_of(token), "", {expires_lease_ms, op.lease}, write);
  WriteResult result = done(to_hex(op.lease.value), token.value);
  result.succeeded = is_free;
  return result;
}

WriteResult Keys::execute(const ReleaseLockOp& op, const KeyWrite& write) {
  const FencingToken token = MUTANT(kReleaseForOthers) && holder(op.lock) ? holder(op.lock) : op.token;
  const std::string key = place_key(op.lock, token);
  const Record* place = get(kLockNamespace, key);
  const bool matches = place != nullptr && (!op.lease || place->lease == op.lease);
  if (!matches || (op.only_place && place->expires_lease_ms == 0)) return refused(Outcome::kLockLost);
  const LeaseId lease = place->lease;
  remove(kLockNamespace, key, write.at, write.log);
  const Record* record = lease_record(lease);
  if (record != nullptr && content_of(*record).is_locks && !attached_to(lease)) end_lease(lease, write);
  return WriteResult{};
}

std::vector<LockView> Keys::locks(std::string_view ns, std::string_view after, size_t count_max) const {
  std::vector<LockView> locks;
  const auto places = namespaces_.find(kLockNamespace);
  if (places == namespaces_.end()) return locks;
  const std::string prefix = std::string(ns) + '/';
  // The first place of the next lock.
  const auto behind = [&](std::string_view name) {
    return places->second.lower_bound(prefix + std::string(name) + char{kPlaceSeparator + 1});
  };
  auto at = after.empty() ? places->second.lower_bound(prefix) : behind(after);
  while (at != places->second.end() && at->first.starts_with(prefix) && locks.size() < count_max) {
    LockView lock;
    lock.name = at->first.substr(prefix.size(), at->first.find(kPlaceSeparator) - prefix.size());
    const std::string places_of_it = prefix + lock.name + kPlaceSeparator;
    const Record* first = first_place(prefix + lock.name);
    for (; at != places->second.end() && at->first.starts_with(places_of_it) &&
           lock.waiting < limits::kLockWaitersShown;
         ++at) {
      if (&at->second.record != first && !is_expired(at->second.record)) ++lock.waiting;
    }
    at = behind(lock.name);
    if (first == nullptr) continue;
    lock.token = holder(prefix + lock.name);
    if (!lock.token) ++lock.waiting;
    locks.push_back(std::move(lock));
  }
  return locks;
}

}  // namespace patronus
