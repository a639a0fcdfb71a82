// The keys of clients and of the system, with their values. A key may expire, or belong to a lease that ends:
// from then on nobody sees it, and later entries remove it. Leases and locks are keys too (leases.cpp).
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/raft/entry.h"
#include "core/state/component.h"
#include "core/state/kv/change_log.h"
#include "core/state/kv/edit_ops.h"
#include "core/state/kv/key_index.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/key_range.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/lease_ops.h"
#include "core/state/kv/listing.h"
#include "core/state/kv/lookup_cache.h"
#include "core/state/quota.h"
#include "core/state/restore/staging.h"
#include "core/state/result.h"

namespace patronus {

// For operations on keys: the entry, and limits.
struct KeyWrite {
  Index at;
  Room room;
  size_t returned_max = 0;  // an operation that would return more bytes does nothing
  ChangeLog& log;
};

// What ends a key; see Record.
struct Lifetime {
  int64_t expires_lease_ms = 0;
  LeaseId lease{};
};

class Keys : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kKey, RowKind::kKey};

  Keys() = default;
  // The indexes of a copy refer to its own names.
  Keys(const Keys& other);
  Keys(Keys&& other) = default;
  Keys& operator=(const Keys& other) { return *this = Keys(other); }
  Keys& operator=(Keys&& other) = default;
  ~Keys() = default;

  // Null if the key doesn't exist or has expired. Valid until the next entry.
  const Record* get(std::string_view ns, std::string_view key) const;
  ListPage list(const ListQuery& query) const;
  // Visits the range's keys in order, until `visit` returns false. Stops after `looked_max` keys, expired
  // ones included, and returns false if there are more.
  using KeyVisitor = std::function<bool(const std::string& key, const Record& record)>;
  bool for_each(std::string_view ns, const KeyRange& range, size_t looked_max, const KeyVisitor& visit) const;
  size_t count() const { return count_; }
  // The same for one namespace.
  size_t count(std::string_view ns) const;
  // The first namespace after `ns` that has keys; empty if there is none. Valid until the next entry.
  std::string_view namespace_after(std::string_view ns) const;
  // Number of the system's own keys, and what they count in the quota.
  size_t system_count() const;
  size_t system_bytes() const;

  // All checks come before the first change, so an operation is done completely or not at all.
  WriteResult apply(const PutOp& op, const KeyWrite& write);
  WriteResult apply(const DeleteOp& op, const KeyWrite& write);
  WriteResult apply(const BatchOp& op, const KeyWrite& write);
  WriteResult apply(const LeaseOp& op, const KeyWrite& write);
  WriteResult apply(const EditOp& op, const KeyWrite& write);

  // The most that the edit adds to the state, as its key is now.
  size_t growth_by(std::string_view ns, const Edit& edit) const;

  // When the key expires, or its lease ends, by lease time; 0: never.
  int64_t end_of(const Record& record) const;

  // Leases and locks (leases.cpp). nullopt if there is no such lease, or it has ended.
  std::optional<LeaseView> lease(LeaseId id) const;
  // All that have not ended, in ascending order.
  std::vector<LeaseId> leases() const;
  // The fencing token under which the lock is held; 0 if nobody holds it.
  FencingToken holder(std::string_view lock) const;
  // True if this place is the first in the lock's queue.
  bool may_take(std::string_view lock, FencingToken token) const;
  // The lease's keys in this namespace, at most so many.
  std::vector<std::string> keys_of(LeaseId id, std::string_view ns, size_t count_max) const;
  // The locks of a namespace that are held or waited for, by name, from the first after `after`.
  std::vector<LockView> locks(std::string_view ns, std::string_view after, size_t count_max) const;
  // Changes whenever a place in a lock's queue is removed, so that another one may be the first. Not part of
  // the state.
  uint64_t released() const { return released_; }

  // This cluster continues a lost one. So it may lack the latest locks, and must not use their tokens again.
  void skip_lost_tokens(const KeyWrite& write);
  // Removes keys that have expired by this stamp, a limited number at a time.
  void expire(const Stamp& stamp, Index at, ChangeLog& log);
  std::optional<NextExpiry> next_expiry() const;
  // Replaces all keys but the system's own by the staged ones (keys_restore.cpp). Equal keys keep their
  // revisions.
  RestoreCounts become(const Staging& staging, Index at);

  // How much work this process has done, in bytes of stored values. Not part of the state.
  uint64_t work() const { return stored_bytes_ + looked_ * limits::kLookedKeyWork; }

  size_t quota_bytes() const { return bytes_; }
  uint64_t hash() const { return hash_; }

  // Rows (keys_rows.cpp): one for each key, see key_rows.h.
  std::optional<RowValue> row(std::string_view key) const;
  void load_base(const Base& base) { lease_ms_ = lease_time(base.stamp); }
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);
  std::optional<std::string> key_after(std::string_view key) const;
  // Tracks the keys of access_keys.h for the dashboard's database; nullopt while they aren't copied.
  std::optional<RowFeed>& access_feed() { return access_feed_; }
  bool has_access_changes() const { return access_feed_ && access_feed_->has_changes(); }

 private:
  struct Stored {
    Record record;
    uint64_t hash = 0;
    uint64_t touched = 0;  // Changes::mark() when the row was touched last
  };
  using Namespace = std::map<std::string, Stored, std::less<>>;
  using Namespaces = std::map<std::string, Namespace, std::less<>>;
  // Where a key is, or where it would be inserted.
  struct Position {
    Namespaces::iterator ns;   // end() if the namespace has no keys
    Namespace::iterator slot;  // unset in that case
    bool is_taken = false;     // the key exists, though it may have expired
  };

  // Batches (batches.cpp).
  struct ChosenStep {
    const BatchStep* step = nullptr;
    bool branched = false;  // see StepResult
  };
  bool holds(const std::string& ns, const Compare& compare) const;
  bool holds(const Compare& compare, const Record* record) const;
  // Adds the steps, and after each branch those that its comparisons choose. Returns false if there are too
  // many, or if a branch leads back to an earlier one.
  bool choose_steps(const BatchOp& op, const std::vector<BatchStep>& steps, size_t next_branch,
                    std::vector<ChosenStep>& chosen) const;
  // How many keys an operation may still look at; `looked_before`: looked_ when it began.
  size_t may_look_at(uint64_t looked_before) const;
  // Whether the comparisons of ranges look at few enough keys.
  bool may_compare(const BatchOp& op) const;
  // Why the steps can't be executed; nullopt if they can.
  std::optional<Outcome> batch_obstacle(const std::string& ns, const std::vector<ChosenStep>& steps,
                                        const KeyWrite& write) const;
  // What the steps add to the state, less what they replace and delete.
  size_t growth_by(const std::string& ns, const std::vector<ChosenStep>& steps) const;
  // An upper bound of the values that a step returns. The batch deletes at most `deleted` keys.
  size_t returned_by(const std::string& ns, const BatchStep& step, const std::vector<ChosenStep>& steps,
                     size_t deleted) const;
  StepResult run_step(const std::string& ns, const ChosenStep& chosen, const KeyWrite& write);
  Record run_put(const std::string& ns, const BatchStep& step, const KeyWrite& write, StepResult& done);
  const Record& put(std::string_view ns, std::string_view key, const Blob& value,
                    const std::string& content_type, const Lifetime& life, const KeyWrite& write) {
    return put_at(position_of(ns, key), {ns, key}, value, content_type, life, write);
  }
  // `at` must be the key's current position.
  const Record& put_at(Position at, KeyName name, const Blob& value, const std::string& content_type,
                       const Lifetime& life, const KeyWrite& write);
  bool erase(std::string_view ns, std::string_view key, const KeyWrite& write);
  // These see expired keys too.
  Position position_of(std::string_view ns, std::string_view key);
  const Record* find(std::string_view ns, std::string_view key) const;
  // The key must exist.
  void remove(std::string_view ns, std::string_view key, Index at, ChangeLog& log);
  void remove_expired(Index at, ChangeLog& log);
  bool is_expired(const Record& record) const;
  // From 1, because a key that expires at 0 never does.
  static int64_t lease_time(const Stamp& stamp) { return std::max<int64_t>(stamp.lease_ms, 1); }
  Lifetime life_of(int64_t ttl_ms, LeaseId lease = {}) const {
    return {ttl_ms == 0 ? 0 : lease_ms_ + ttl_ms, lease};
  }

  // edits.cpp
  // `kept`: bytes of values that the operation stores again.
  EditResult execute(const std::string& ns, const Edit& edit, bool has_room, size_t& kept,
                     const KeyWrite& write);
  bool meets(const Edit& edit, const Record* record) const;

  // leases.cpp
  WriteResult execute(const GrantLeaseOp& op, const KeyWrite& write);
  WriteResult execute(const RenewLeaseOp& op, const KeyWrite& write);
  WriteResult execute(const EndLeaseOp& op, const KeyWrite& write);
  WriteResult execute(const AcquireLockOp& op, const KeyWrite& write);
  WriteResult execute(const ReleaseLockOp& op, const KeyWrite& write);
  const Record* lease_record(LeaseId id) const;
  void set_lease(LeaseId id, const Lease& content, int64_t left_ms, const KeyWrite& write);
  void end_lease(LeaseId id, const KeyWrite& write);
  // The first key that belongs to the lease, also if the lease has ended. Valid until that key is removed.
  std::optional<KeyName> attached_to(LeaseId id) const;
  FencingToken last_token() const;
  void set_last_token(FencingToken token, const KeyWrite& write);
  // Places in the lock's queue: the first one, and the one of this lease. Null if there is none.
  const Record* first_place(std::string_view lock) const;
  const Record* place_of(std::string_view lock, LeaseId lease) const;

  // Shared by put, remove, and restores, which walk over many keys. assign() gives the slot this content; a
  // slot with version 0 is new. take_out() removes the slot and returns the next one. The caller must have
  // touched the row. `ns` is the namespace's name in namespaces_.
  void assign(const std::string& ns, Namespace::iterator slot, const Blob& value,
              std::string_view content_type, Index at, const Lifetime& life);
  Namespace::iterator take_out(const std::string& ns, Namespace& keys, Namespace::iterator slot);
  void touch(std::string_view ns, std::string_view key);
  void touch(const std::string& ns, Namespace::iterator slot);
  // Adds the key to the indexes. The names must be those in namespaces_.
  void index(const std::string& ns, const std::string& key, const Record& record);

  Namespaces namespaces_;
  std::optional<RowFeed> access_feed_;
  mutable LookupCache<Namespace> lookups_;  // a copy begins with an empty one
  size_t bytes_ = 0;
  size_t count_ = 0;
  KeyIndex<int64_t> expiring_;  // keys that expire, by when that is in lease time
  KeyIndex<LeaseId> attached_;  // keys with a lease
  uint64_t released_ = 0;
  uint64_t stored_bytes_ = 0;
  mutable uint64_t looked_ = 0;  // keys that for_each() has looked at
  int64_t lease_ms_ = 1;         // of the last entry
  int64_t wall_ms_ = 0;          // of the last entry that this process has applied
  uint64_t hash_ = 0;
  std::string touched_;  // the row that was touched last
};

}  // namespace patronus
