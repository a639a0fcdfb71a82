// Removes expired keys and hash fields, a limited number in each log entry.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/kv/leases/lease_ends.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/long_deletion.h"
#include "core/state/kv/writes.h"

namespace patronus {
namespace {

// Removing this many bytes of a field counts like removing one key.
constexpr size_t kFieldBytesPerKey = 4 * limits::kKiB;

// The first of the namespace's keys that have expired, but no more than `count_max`.
std::vector<Item> expired_in(const std::string& ns, size_t count_max, const Keys& keys) {
  std::vector<Item> expired;
  for (const Item& item : keys.space(ns).expiring) {
    if (item.expires_lease_ms() > keys.lease_ms() || expired.size() == count_max) break;
    expired.push_back(item);
  }
  return expired;
}

// The lease's first key outside the namespaces that a long write holds; null if there is none.
const Attachment* first_unheld(LeaseId lease, const Keys& keys) {
  const Keys::Attachments& all = keys.attachments();
  for (auto at = all.lower_bound({lease, "", ""}); at != all.end() && at->item.lease() == lease;
       at = all.lower_bound({lease, at->ns + '\0', ""})) {
    if (!keys.is_held(at->ns)) return &*at;
  }
  return nullptr;
}

// Removes an expired key. For a lease, it first removes the attached keys, which may take several calls.
// Returns the number of removed keys, at most `count_max`.
size_t remove_key(const std::string& ns, std::string_view key, size_t count_max, Transaction& keys) {
  if (ns == kHoldersNamespace) return keys.terms().remove_holder(key, count_max, keys);
  const LeaseId lease =
      ns == kLeaseNamespace && !MUTANT(kKeepKeysOfLeases) ? lease_id(key).value_or(LeaseId{}) : LeaseId{};
  for (size_t removed = 0; removed < count_max; ++removed) {
    const Attachment* attached = lease ? first_unheld(lease, keys.keys()) : nullptr;
    if (attached == nullptr) {
      if (lease && Leases(keys.keys()).first_of(lease) != nullptr) return removed;
      keys.remove(ns, key);
      return removed + 1;
    }
    keys.remove(attached->ns, attached->item.key());
  }
  return count_max;
}

// The namespaces that have something to remove, but no more than `count_max`.
std::vector<std::string> due_namespaces(const Keys& keys, size_t count_max) {
  std::vector<std::string> names;
  for (const auto& [due_lease_ms, ns] : keys.due()) {
    if (due_lease_ms > keys.lease_ms() || names.size() == count_max || MUTANT(kKeepExpired)) break;
    names.push_back(ns);
  }
  return names;
}

// Ends an expired lease together with its keys (lease_ends.h), and returns how many of the `left` removals
// that has used. A lease with too many keys is skipped, so that it doesn't delay other leases. If
// `may_exceed` is set, one such lease is ended anyway.
size_t end_expired_lease(LeaseId id, size_t left, bool& may_exceed, Transaction& keys) {
  const size_t count = Leases(keys.keys()).count_keys(id);
  const bool fits = count < left && count <= deleted_per_step();
  if ((!fits && !may_exceed) || !can_end_lease(id, keys.keys(), keys.may_continue())) return 0;
  may_exceed = may_exceed && fits;
  end_lease_with_keys(id, keys);
  return fits ? count + 1 : 0;
}

// Removes the fields of a hash that have expired, and the key with its last field. Returns how much of
// `count_max` that takes: at least 1, and more for a large field.
size_t remove_fields(const std::string& ns, const Item& item, size_t count_max, Transaction& keys) {
  KeyView entry = item.view();
  if (!keys.keys().get(ns, entry.key)) {
    keys.remove(ns, entry.key);
    return 1;
  }
  CollectionHead head = CollectionHead::of(entry.head);
  const Collection before = keys.keys().elements().of(head.id);
  const size_t ended = before.ended_by(keys.keys().lease_ms() - head.epoch_ms);
  const auto notify = [&](char group, const char* event) {
    if (keys.terms().news != nullptr && wants_key_events(keys.keys()))
      keys.terms().news->push_back({News::Kind::kKeyEvent, ns, std::string(entry.key), event, group});
  };
  if (ended > 0) notify('h', "hexpired");
  if (ended == before.size()) {
    keys.remove(ns, entry.key);
    notify('g', "del");
    return 1;
  }
  Collection after = before;
  size_t taken = 0;
  before.by_end.for_each(0, ended, false, [&](const Tree::Entry& end) {
    const std::string_view row = end.key.substr(kFieldTimeBytes);
    taken += 1 + before.rows.find(row).value_or("").size() / kFieldBytesPerKey;
    keys.keys().meter().add(limits::kRedisChangeWork);
    after.erase_row(row);
    return taken < count_max;
  });
  head.size = after.size();
  head.bytes = after.cost();
  head.note_field_times(after);
  const std::string encoded = head.encoded();
  entry.head = encoded;
  keys.put_elements(head.id, std::move(after));
  keys.put_shortened(ns, entry);
  return std::clamp<size_t>(taken, 1, count_max);
}

// Removes expired keys and fields of one namespace. Leases that end in steps get equal shares of `count_max`.
// Returns the unused part of `count_max`.
size_t remove_some(const std::string& ns, size_t count_max, Transaction& keys, bool may_exceed = false) {
  const std::vector<Item> expired = expired_in(ns, count_max, keys.keys());
  size_t left = count_max;
  for (auto item = expired.begin(); item != expired.end() && left > 0; ++item) {
    if (ns == kLeaseNamespace && StoredLease::of(item->view().value).ends_by_entry) {
      left -= end_expired_lease(lease_id(item->key()).value_or(LeaseId{}), left, may_exceed, keys);
    } else {
      left -= remove_key(ns, item->key(), std::min(left, count_max / expired.size()), keys);
    }
  }
  while (left > 0 && !keys.keys().space(ns).by_field_end.empty()) {
    const Item first = *keys.keys().space(ns).by_field_end.begin();
    if (first_field_end(first.view()) > keys.keys().lease_ms()) break;
    left -= remove_fields(ns, first, left, keys);
  }
  PATRONUS_INVARIANT(left <= count_max, "removals stay within their limit");
  return left;
}

}  // namespace

// Namespaces get equal shares, so that a million expired keys in one namespace don't delay the events of
// another. Version 1 removes keys strictly in order of expiry.
void remove_expired(Transaction& keys) {
  if (keys.terms().version >= protocol::kNamespaces) {
    const std::vector<std::string> due = due_namespaces(keys.keys(), limits::kKeysExpiredPerApplyMax);
    for (const std::string& ns : due) remove_some(ns, limits::kKeysExpiredPerApplyMax / due.size(), keys);
  } else {
    for (size_t i = 0; i < limits::kKeysExpiredPerApplyMax; ++i) {
      const std::vector<std::string> first = due_namespaces(keys.keys(), 1);
      if (first.empty() || remove_some(first.front(), 1, keys) == 1) break;
    }
  }
  keys.commit();
}

void end_oldest_expired_lease(Transaction& keys) {
  for (const Item& item :
       expired_in(std::string(kLeaseNamespace), limits::kKeysExpiredPerApplyMax, keys.keys())) {
    const LeaseId id = lease_id(item.key()).value_or(LeaseId{});
    if (StoredLease::of(item.view().value).ends_by_entry &&
        can_end_lease(id, keys.keys(), keys.may_continue()))
      return end_lease_with_keys(id, keys);
  }
}

void tidy_up(Transaction& keys) {
  keys.reap(limits::kElementsReapedPerApplyMax);
  const std::vector<std::string> due = due_namespaces(keys.keys(), limits::kKeysExpiredPerApplyMax);
  for (const std::string& ns : due) {
    if (keys.keys().is_held(ns)) continue;  // a lease that has just ended holds it
    const size_t left = remove_some(ns, limits::kKeysSweptPerApplyMax / due.size(), keys, true);
    keys.commit();
    if (keys.keys().space(ns).clearing) {
      keys.sweep(ns, left);
    } else if (const Budget budget = keys.keys().registry().budget_of(ns);
               budget.eviction != Eviction::kNone) {
      keys.evict(budget, keys.keys().excess(budget), left);
      keys.commit();
    }
  }
}

}  // namespace patronus
