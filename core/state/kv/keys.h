// The keys of clients and of the system, with their values. A key may expire, or be in a namespace that is
// cleared: from then on nobody sees it, and later entries remove it (expiry.cpp). It may also end with a
// lease (lease_ends.h). Leases and locks are keys too (leases.h). Only a Transaction changes them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/work.h"
#include "core/raft/entry.h"
#include "core/state/component.h"
#include "core/state/kv/collections/elements.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/kv/item.h"
#include "core/state/kv/key_range.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/sorted_list.h"
#include "core/state/rights/registry.h"

namespace patronus {

// A long write has a namespace to itself, whose time stands still meanwhile (core/state/long_writes).
struct Hold {
  Index revision;  // of its first entry
  int64_t lease_ms = 0;
};

// The keys of one namespace, including those that nobody sees any more.
struct Space {
  struct ByKey {
    static std::string_view of(const Item& item) { return item.key(); }
    static Lead lead(std::string_view key) { return Lead(key); }
  };
  struct ByExpiry {
    using Key = std::pair<int64_t, std::string_view>;
    static Key of(const Item& item) { return {item.expires_lease_ms(), item.key()}; }
    static Lead lead(const Key& key) { return Lead(static_cast<uint64_t>(std::max<int64_t>(key.first, 0))); }
    static bool may_change(const Item& item) { return item.awaits_moment(); }
  };
  struct ByFieldEnd {
    using Key = ByExpiry::Key;
    static Key of(const Item& item) { return {first_field_end(item.view()), item.key()}; }
    static Lead lead(const Key& key) { return ByExpiry::lead(key); }
  };
  struct ByAge {
    using Key = std::pair<Index, std::string_view>;
    static Key of(const Item& item) { return {item.mod_revision(), item.key()}; }
    static Lead lead(const Key& key) { return Lead(key.first.value); }
    static bool may_change(const Item& item) { return item.awaits_moment(); }
  };

  SortedList<Item, ByKey> items;
  SortedList<Item, ByExpiry> expiring;        // those with a time to live
  SortedList<Item, ByFieldEnd> by_field_end;  // hashes with fields that expire
  SortedList<Item, ByAge> by_age;             // those without a lease, only for Eviction::kOldest
  bool keeps_ages = false;                    // writes add to that
  // Not part of the state: all keys before this position of `by_age` have a short TTL, so eviction needn't
  // pass them again. A TTL stays short until its key is written again.
  mutable std::pair<Index, std::string> short_ttls_until;
  size_t leased_count = 0;
  size_t bytes = 0;        // in the quota
  size_t lease_bytes = 0;  // of its locks, and of the leases of those who write only there
  std::optional<Clearing> clearing;
  size_t cleared_count = 0;  // items that wait to be removed, and their bytes
  size_t cleared_bytes = 0;
  int64_t due_lease_ms = 0;  // from when on it has something to remove; 0: never
  std::optional<Hold> hold;

  [[nodiscard]] bool is_cleared(const KeyView& one) const {
    return clearing && one.mod_revision <= clearing->revision;
  }
  // The latest expiry of a key with a short TTL, at this lease time.
  [[nodiscard]] int64_t short_ttl_end(int64_t now_ms) const {
    return (hold ? hold->lease_ms : now_ms) + kShortTtlMs;
  }
  [[nodiscard]] bool has_short_ttl(const Item& item, int64_t now_ms) const {
    return item.expires_lease_ms() != 0 && item.expires_lease_ms() <= short_ttl_end(now_ms);
  }
  [[nodiscard]] size_t count() const { return items.size() - cleared_count; }
  // What counts in its own quota.
  [[nodiscard]] size_t used_bytes() const { return bytes - cleared_bytes + lease_bytes; }
};

// A key that has a lease.
struct Attachment {
  std::string ns;
  Item item;

  using Key = std::tuple<LeaseId, std::string_view, std::string_view>;
  static Key of(const Attachment& one) { return {one.item.lease(), one.ns, one.item.key()}; }
  static Lead lead(const Key& key) { return Lead(std::get<LeaseId>(key).value); }
};

// The rows of keys that are too long to name them (key_rows.h).
class LongKeys : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kLongKey, RowKind::kLongKey};

  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;

 private:
  friend class Keys;
  friend class RetiredKeys;
  std::map<std::string, Item, std::less<>> items_;  // by the row's key
};

class Keys : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kKey, RowKind::kKey};
  static auto tables(auto& keys) { return std::tie(keys, keys.long_keys_, keys.elements_); }
  using Spaces = std::map<std::string, Space, std::less<>>;
  using Attachments = SortedList<Attachment, Attachment>;
  using Due = std::set<std::pair<int64_t, std::string>>;

  // nullopt if the key doesn't exist, or nobody may see it.
  std::optional<KeyView> get(std::string_view ns, std::string_view key) const;
  // Visits the range's keys in order, until `visit` returns false. Stops after `looked_max` keys, expired
  // ones included, and returns false if there are more.
  using KeyVisitor = std::function<bool(const KeyView& one)>;
  bool for_each(std::string_view ns, const KeyRange& range, size_t looked_max, const KeyVisitor& visit) const;
  // These see all keys that are stored. An empty one for a namespace that has none.
  const Space& space(std::string_view ns) const;
  const Spaces& spaces() const { return spaces_; }
  std::optional<KeyView> find(std::string_view ns, std::string_view key) const;
  // Null if there is none.
  const Item* find_item(const Space& space, std::string_view key) const { return space.items.find(key); }
  const Elements& elements() const { return elements_; }
  const Attachments& attachments() const { return attachments_; }
  // The namespaces by Space::due_lease_ms.
  const Due& due() const { return due_; }
  bool is_visible(const Space& space, const KeyView& one) const;

  // Nobody else may read or write a namespace while it is held.
  const Registry::ByName<Hold>& holds() const { return holds_; }
  bool is_held(std::string_view ns) const { return !holds_.empty() && holds_.contains(ns); }
  // One of the Redis databases with this first namespace that is held; empty if none is.
  std::string_view held_database_of(std::string_view first) const;

  // Without those of cleared namespaces.
  size_t count() const { return count_ - cleared_count_; }
  size_t count(std::string_view ns) const { return space(ns).count(); }
  // Number of the system's own keys, and what they count in the quota.
  size_t system_count() const;
  size_t system_bytes() const;
  const Registry& registry() const { return registry_; }
  // Calls `visit` with the name and the Space of each namespace of the budget that has one.
  void for_each_space(const Budget& budget, const auto& visit) const { visit_spaces(spaces_, budget, visit); }
  // What counts in the budget, and by how many bytes that exceeds its quota.
  size_t used_bytes(const Budget& budget) const;
  size_t excess(const Budget& budget) const;

  // Of the last entry; from 1, because a key that expires at 0 never does.
  int64_t lease_ms() const { return lease_ms_; }
  void expire(const Stamp& stamp) {
    lease_ms_ = std::max<int64_t>(stamp.lease_ms, 1);
    rewritten_.clear();
  }
  // The keys that expiry has written at the start of this entry, with their namespaces: hashes that lost
  // fields, and queues that got back an expired holder's elements. They have the entry's revision, although
  // none of its commands has written them.
  using Named = std::vector<std::pair<std::string, Item>>;
  const Named& rewritten() const { return rewritten_; }
  std::optional<NextExpiry> next_expiry() const;

  // Space::by_age is built or dropped in steps when a namespace's eviction changes (keys_by_age.cpp).
  bool is_unordered() const { return !unordered_.empty(); }
  void order_some(WorkMeter& meter);

  // These are not part of the state. The meter counts all work of the node, also that of readers.
  WorkMeter& meter() const { return meter_; }
  // How many keys for_each() has looked at.
  uint64_t looked() const { return looked_; }
  // Changes whenever a place in a lock's queue is removed, so that another one may be the first.
  uint64_t released() const { return released_; }
  // How many keys this process has evicted from the namespace since it has settings.
  uint64_t evicted(std::string_view ns) const;

  size_t quota_bytes() const { return bytes_; }
  // What the namespaces of clients count in the quota besides that.
  size_t namespace_bytes(protocol::Version version) const;
  // Of the waits, subscriptions and undelivered elements of the Redis application with this first namespace
  // (redis/holdings.h), and how much they may take; nullopt: only the cluster's quota limits them.
  size_t held_bytes(std::string_view first) const;
  std::optional<size_t> held_bytes_max(std::string_view first) const;
  // An estimate of the memory that they take. The quota allows for more.
  size_t memory_bytes() const;
  uint64_t hash() const {
    return hash_ + elements_.hash() + (restored_.revision ? hash64(serialized(restored_)) : 0);
  }

  // Rows (keys_rows.cpp).
  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;
  void load_base(const Base& base) { expire(base.stamp); }
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);
  [[nodiscard]] std::optional<std::string> fault() const { return elements_.fault(); }
  // Builds the indexes once all rows are loaded.
  void finish_loading();
  // Tracks the keys of access_keys.h for the dashboard's database; nullopt while they aren't copied.
  std::optional<RowFeed>& access_feed() { return access_feed_; }
  bool has_access_changes() const { return access_feed_ && access_feed_->has_changes(); }

 private:
  friend class NextKeys;
  friend class RetiredKeys;
  friend class Transaction;
  friend bool wants_key_events(const Keys& keys);

  // A key as it was or is; without an item, all keys of the namespace.
  struct Changed {
    std::string ns;
    Item item;
  };

  // Where a key is or would be, and what it has. It is valid until any key changes.
  struct Slot {
    Spaces::iterator space;
    SortedList<Item, Space::ByKey>::Position at;
    Item item;        // empty if the key isn't stored
    KeyView content;  // of the item, with the hash of its value
  };

  // Most databases of an application are empty, so this searches only where it must.
  static void visit_spaces(auto& spaces, const Budget& budget, const auto& visit) {
    auto at = spaces.lower_bound(budget.is_shared() ? budget.namespaces.front() : budget.name);
    if (!budget.is_shared() && at != spaces.end() && at->first == budget.name) visit(budget.name, at->second);
    for (auto ns = budget.namespaces.begin(); at != spaces.end();) {
      ns = std::lower_bound(ns, budget.namespaces.end(), at->first);
      if (ns == budget.namespaces.end()) return;
      if (*ns != at->first) {
        at = spaces.lower_bound(*ns);
      } else {
        visit(std::string_view(*ns++), (at++)->second);
      }
    }
  }

  // It creates the namespace, which stays until the next exchange() there.
  Slot slot_of(std::string_view ns, std::string_view key);
  // Gives the key this item in the entry `at`, or removes it if `after` is empty. `made` is the item's view.
  void exchange(const Slot& slot, std::string_view key, const Item& after, const KeyView& made, Index at);
  // The same; it returns what the key had.
  Item exchange(std::string_view ns, std::string_view key, const Item& after, Index at);
  // Begins or continues to clear a namespace. It ends when nothing is left to remove. `later`: all its keys
  // that are newer than a clearing that begins.
  void set_clearing(std::string_view ns, const Clearing& clearing, const std::vector<KeyView>& later = {});
  void set_hold(const std::string& ns, std::optional<Hold> hold);
  // True if another key has the row that this one would get.
  bool is_row_taken(std::string_view ns, std::string_view key) const;

  std::optional<KeyView> find_in(const Space& space, std::string_view key) const;
  Spaces::iterator make_space(std::string_view ns);
  // Adds a key to everything that is derived from the keys but `expiring`, `by_age` and the elements, or
  // takes it out.
  void count_in(Spaces::iterator space, const Item& item, const KeyView& one, bool adds);
  // Tells the elements which collection a key has named, and which it names.
  void follow_collection(const KeyView& old, const KeyView& made);
  // That of a key which the last restore has written is relative to it, so it is known in advance.
  uint64_t hash_in(std::string_view ns, const KeyView& one);
  void follow_system_key(std::string_view ns, const KeyView& one, bool adds);
  bool evicts_oldest(std::string_view ns) const {
    return registry_.settings(ns).eviction == Eviction::kOldest;
  }
  void store_clearing(Spaces::iterator space, std::optional<Clearing> clearing);
  // Updates due_, and removes a namespace that has nothing left.
  void settle(Spaces::iterator space);
  void settle(std::string_view ns);
  // `is_full`: its budget exceeds the quota.
  void update_due(std::string_view ns, Space& keys, bool is_full);
  // The settings in effect for these namespaces may have changed.
  void follow_settings(const std::vector<std::string>& namespaces);
  // Call it before the row changes.
  void touch(std::string_view ns, std::string_view key);

  Spaces spaces_;
  LongKeys long_keys_;
  Elements elements_;
  Attachments attachments_;
  Due due_;
  Named rewritten_;
  Registry::ByName<Hold> holds_;
  Registry::ByName<std::string> unordered_;  // namespaces, from this key on
  Registry registry_;
  std::optional<RowFeed> access_feed_;
  size_t bytes_ = 0;
  Registry::ByName<size_t> held_bytes_;  // none is 0
  size_t count_ = 0;
  size_t namespace_count_ = 0;  // of clients, with keys
  size_t cleared_count_ = 0;
  size_t expiring_count_ = 0;
  size_t event_settings_count_ = 0;  // keys in kKeyEventsNamespace
  int64_t lease_ms_ = 1;
  uint64_t hash_ = 0;
  Moment restored_;                              // from protocol::kPreparedRestores on
  std::optional<std::vector<Changed>> changed_;  // while NextKeys follow these
  bool is_copied_ = true;                        // false for those, since no checkpoint has them
  // Keys with this mod_revision or a later one were touched while Changes::mark() was `mark_`.
  uint64_t mark_ = 0;
  Index touched_from_;
  uint64_t released_ = 0;
  mutable WorkMeter meter_;
  mutable uint64_t looked_ = 0;
  Registry::ByName<uint64_t> evicted_;
  std::string row_key_;  // these two save allocations
  ByteBuffer scratch_;
};

// True if any application has asked for notifications about keys. Otherwise no News is made of them.
[[nodiscard]] inline bool wants_key_events(const Keys& keys) { return keys.event_settings_count_ > 0; }

}  // namespace patronus
