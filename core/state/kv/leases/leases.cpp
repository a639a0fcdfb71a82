#include "core/state/kv/leases/leases.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/leases/lock_place.h"

namespace patronus {

std::optional<std::string> lock_fault(std::string_view lock) {
  const size_t slash = lock.find('/');
  if (slash == std::string_view::npos) return "a lock is named by its namespace, '/' and its name";
  if (std::optional<std::string> fault = namespace_fault(lock.substr(0, slash))) return fault;
  const std::string_view name = lock.substr(slash + 1);
  if (name.empty() || name.size() > limits::kLockNameBytesMax)
    return "a lock's name has 1 to " + std::to_string(limits::kLockNameBytesMax) + " bytes";
  if (has_control_character(name)) return "a lock's name has no control characters";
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

std::string StoredLease::encoded() const {
  return serialized(lease) + (scope ? serialized(*scope) : "") + (ends_by_entry ? "\x01" : "");
}

StoredLease StoredLease::of(std::string_view bytes) {
  Reader in(bytes);
  StoredLease stored{decode<Lease>(in)};
  if (in.remaining() > 1) stored.scope = decode<LeaseScope>(in);
  if (in.remaining() == 1) stored.ends_by_entry = in.u8() == 1;
  return in.done() ? stored : StoredLease{};
}

bool Leases::lives(LeaseId id) const { return keys_.get(kLeaseNamespace, to_hex(id.value)).has_value(); }

std::optional<LeaseView> Leases::lease(LeaseId id) const {
  const std::optional<KeyView> one = keys_.get(kLeaseNamespace, to_hex(id.value));
  if (!one) return std::nullopt;
  StoredLease stored = StoredLease::of(one->value);
  return LeaseView{stored.lease.ttl_ms, std::max(one->expires_lease_ms, keys_.lease_ms()),
                   std::move(stored.scope)};
}

std::vector<LeaseId> Leases::all() const {
  std::vector<LeaseId> ids;
  keys_.for_each(kLeaseNamespace, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& one) {
    ids.push_back(lease_id(one.key).value_or(LeaseId{}));
    return true;
  });
  return ids;
}

int64_t Leases::end_of(const KeyView& one) const {
  const std::optional<KeyView> own =
      one.lease ? keys_.get(kLeaseNamespace, to_hex(one.lease.value)) : std::nullopt;
  return own ? std::max(own->expires_lease_ms, keys_.lease_ms()) : one.expires_lease_ms;
}

const Attachment* Leases::first_of(LeaseId id) const {
  const auto first = keys_.attachments().lower_bound({id, "", ""});
  return first == keys_.attachments().end() || first->item.view().lease != id ? nullptr : &*first;
}

size_t Leases::count_keys(LeaseId id) const {
  const Keys::Attachments& all = keys_.attachments();
  keys_.meter().add(limits::kRedisChangeWork);
  // No namespace has such a name.
  return all.count_before(all.lower_bound({id, "\xff", ""})) -
         all.count_before(all.lower_bound({id, "", ""}));
}

std::vector<std::string> Leases::keys_of(LeaseId id, std::string_view ns, size_t count_max) const {
  std::vector<std::string> names;
  const Space& space = keys_.space(ns);
  for (auto at = keys_.attachments().lower_bound({id, ns, ""}); at != keys_.attachments().end(); ++at) {
    const KeyView one = at->item.view();
    if (one.lease != id || at->ns != ns || names.size() == count_max) break;
    keys_.meter().add(limits::kLookedKeyWork);
    if (!space.is_cleared(one)) names.emplace_back(one.key);
  }
  return names;
}

// One search for each namespace. A lease in more of them than a token can name needs an administrator.
bool Leases::may_delete_all(const Principal& who, LeaseId id, bool only_private) const {
  const Keys::Attachments& all = keys_.attachments();
  auto at = all.lower_bound({id, "", ""});
  for (size_t seen = 0; at != all.end() && at->item.view().lease == id; ++seen) {
    if (seen == limits::kBatchOpsMax) return who.role == UserRole::kAdmin && !who.is_limited();
    const bool is_lock = at->ns == kLockNamespace;
    const std::string ns(is_lock ? namespace_of_lock(at->item.key()) : at->ns);
    const bool counts = !only_private || keys_.registry().settings(ns).is_private;
    if (counts && !keys_.registry().permits(who, Action::kWrite, ns)) return false;
    at = is_lock ? all.lower_bound({id, kLockNamespace, end_of_prefix(ns + '/')})
                 : all.lower_bound({id, ns + '\0', ""});
  }
  return true;
}

std::string Leases::owner_of(std::string_view ns, const KeyView& one) {
  std::string owner;
  if (ns == kLockNamespace) {
    owner = namespace_of_lock(one.key);
  } else if (const auto scope = StoredLease::of(one.value).scope) {
    owner = scope->owner;
  }
  return namespace_fault(owner) ? "" : owner;
}

FencingToken Leases::token_of(const KeyView& place) { return FencingToken{Reader(place.value).u64()}; }

std::optional<KeyView> Leases::first_place(std::string_view lock) const {
  const Space& places = keys_.space(kLockNamespace);
  const std::string prefix = std::string(lock) + kPlaceSeparator;
  std::optional<KeyView> first;
  for (auto at = places.items.lower_bound(prefix); at != places.items.end() && at->key().starts_with(prefix);
       ++at) {
    keys_.meter().add(limits::kRedisFindWork);
    if (!keys_.is_visible(places, at->view())) continue;
    first = at->view();
    if (!MUTANT(kLastWaiterFirst) || first->expires_lease_ms == 0) break;
  }
  return first;
}

std::optional<KeyView> Leases::place_of(std::string_view lock, LeaseId lease) const {
  const std::string prefix = std::string(lock) + kPlaceSeparator;
  const Keys::Attachments& all = keys_.attachments();
  for (auto at = all.lower_bound({lease, kLockNamespace, prefix}); at != all.end(); ++at) {
    const KeyView place = at->item.view();
    if (place.lease != lease || at->ns != kLockNamespace || !place.key.starts_with(prefix)) break;
    if (keys_.is_visible(keys_.space(kLockNamespace), place)) return place;
  }
  return std::nullopt;
}

bool Leases::may_take(std::string_view lock, FencingToken token) const {
  const std::optional<KeyView> first = first_place(lock);
  return first && token_of(*first) == token;
}

FencingToken Leases::holder(std::string_view lock) const {
  const std::optional<KeyView> first = first_place(lock);
  const bool is_taken = first && (first->expires_lease_ms == 0 || MUTANT(kWriteBeforeTaking));
  return is_taken ? token_of(*first) : FencingToken{};
}

std::vector<LockView> Leases::locks(std::string_view ns, std::string_view after, size_t count_max) const {
  std::vector<LockView> found;
  const Space& places = keys_.space(kLockNamespace);
  const std::string prefix = std::string(ns) + '/';
  // The first place of the next lock.
  const auto behind = [&](std::string_view name) {
    return places.items.lower_bound(prefix + std::string(name) + char{kPlaceSeparator + 1});
  };
  auto at = after.empty() ? places.items.lower_bound(prefix) : behind(after);
  while (at != places.items.end() && at->key().starts_with(prefix) && found.size() < count_max) {
    LockView lock;
    lock.name = at->key().substr(prefix.size(), at->key().find(kPlaceSeparator) - prefix.size());
    const std::string places_of_it = prefix + lock.name + kPlaceSeparator;
    const std::optional<KeyView> first = first_place(prefix + lock.name);
    for (; first && at != places.items.end() && at->key().starts_with(places_of_it) &&
           lock.waiting < limits::kLockWaitersShown;
         ++at) {
      keys_.meter().add(limits::kRedisFindWork);
      if (at->key() != first->key && keys_.is_visible(places, at->view())) ++lock.waiting;
    }
    at = behind(lock.name);
    if (!first) continue;
    lock.token = holder(prefix + lock.name);
    if (!lock.token) ++lock.waiting;
    found.push_back(std::move(lock));
  }
  return found;
}

}  // namespace patronus
