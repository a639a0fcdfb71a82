// The only way to change keys. An operation (writes.h) reads and changes keys in any namespaces as it goes,
// and sees its own changes. Then commit() checks them against the quotas, evicts, and adds them to the
// histories. What isn't committed is undone, so an operation is done completely or not at all.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/protocol.h"
#include "core/state/history/change_log.h"
#include "core/state/kv/keys.h"
#include "core/state/kv/long_job.h"
#include "core/state/news.h"
#include "core/state/quota.h"
#include "core/state/result.h"

namespace patronus {

class Transaction;

// The context of a transaction: properties of the log entry that is being applied. `at` is its index, which
// becomes the revision of changed keys.
struct Terms {
  Index at;
  protocol::Version version = protocol::kOldest;
  int64_t wall_ms = 0;
  size_t others_bytes = 0;  // quota used by everything except keys
  size_t returned_max = 0;  // an operation that would return more bytes does nothing
  // Who has sent the operation; nullopt for the system, and in version 1.
  std::optional<Principal> caller = {};
  std::vector<News>* news = nullptr;  // receives the notifications for Redis subscribers
  // redis::remove_holder(): cleans up after a node whose key in kHoldersNamespace has expired. Returns the
  // number of steps used.
  size_t (*remove_holder)(std::string_view key, size_t count_max, Transaction& keys) = nullptr;
  BegunJob* begun = nullptr;  // receives the job of continue_with(); null unless the entry is a command
};

class Transaction {
 public:
  Transaction(Keys& keys, ChangeLog& log, const Terms& terms)
      : keys_(keys),
        log_(log),
        terms_(terms),
        bytes_before_(keys_bytes()),
        reaped_for_(keys.elements().changed()) {}
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;
  ~Transaction() { roll_back(); }

  [[nodiscard]] const Keys& keys() const { return keys_; }
  [[nodiscard]] const Terms& terms() const { return terms_; }
  [[nodiscard]] const KeyFeed& feed() const { return log_.feed(); }
  // The lease time at which a TTL that starts now runs out. A TTL of 0 gives 0, which means never.
  [[nodiscard]] int64_t expiry_after(int64_t ttl_ms) const {
    return ttl_ms == 0 ? 0 : keys_.lease_ms() + ttl_ms;
  }
  // The free space in the cluster's quota, not counting the uncommitted changes.
  [[nodiscard]] Room room() const;
  // What is left of the quota of a namespace's budget; nullopt if it has none.
  [[nodiscard]] std::optional<Room> room_of(std::string_view ns) const;

  // Sets the key's value, types and lifetime, and returns it with its revisions. The views that a transaction
  // has seen stay valid until it commits or rolls back.
  KeyView put(std::string_view ns, KeyView content);
  // Removes the key if it is visible. Returns false if it is missing, expired or cleared.
  bool erase(std::string_view ns, std::string_view key);
  // The key must be stored, but needn't be visible.
  void remove(std::string_view ns, std::string_view key);
  // Replaces the elements of a collection. Before the commit, the caller must put() a key whose head
  // describes them.
  void put_elements(uint64_t id, Collection after);

  // Adds a key that was put to Keys::rewritten().
  void note_rewritten(std::string_view ns, const Item& item) { keys_.rewritten_.emplace_back(ns, item); }
  // The same as put() for a hash that has lost expired fields.
  void put_shortened(std::string_view ns, const KeyView& content) {
    put(ns, content);
    note_rewritten(ns, steps_.back().after);
  }

  // Commits if the changes fit the quotas, or if they don't make anything grow. Otherwise it rolls back, and
  // returns the refusal. `ns` is the namespace that may have grown.
  [[nodiscard]] std::optional<WriteResult> commit(std::string_view ns, Share share) {
    return commit({&ns, 1}, share);
  }
  [[nodiscard]] std::optional<WriteResult> commit(std::span<const std::string_view> grown, Share share);
  // Commits without checking quotas.
  void commit();
  void roll_back();
  // True if committed changes are in a namespace of clients.
  [[nodiscard]] bool has_changed_keys() const { return has_changed_keys_; }

  // Makes the operation a long write: the job continues in later log entries, and holds these namespaces
  // exclusively meanwhile. None of them may be held already, so Store::holds_back() must cover the operation.
  void continue_with(std::vector<std::string> namespaces, std::unique_ptr<LongJob> job);
  // False while no further long write may begin.
  [[nodiscard]] bool may_continue() const { return terms_.begun != nullptr && !terms_.begun->job; }
  // A long write calls this before it commits. Watches then get all its changes in `ns`, even if they don't
  // fit into the history.
  void keep_changes(std::string_view ns) { log_.kept().begin(ns, terms_.at, log_.of(ns), keys_.meter()); }
  void release(std::span<const std::string> namespaces);

  // Removes keys by the budget's rule until `bytes` are free, but at most `count_max`, and none that this
  // entry has written. Returns how many.
  size_t evict(const Budget& budget, size_t bytes, size_t count_max);
  // The methods from here on can't be rolled back, and all earlier changes must be committed. clear() deletes
  // all keys of the namespace.
  void clear(std::string_view ns);
  // Like clear(), but keeps the keys that this log entry has written. `later` must list all of those.
  void clear_earlier(std::string_view ns, const std::vector<KeyView>& later);
  // As ChangeLog::end().
  void end_history(std::string_view ns);
  // As ChangeLog::compact().
  [[nodiscard]] bool compact(std::string_view ns, Index oldest);
  // Removes at most `count_max` elements of collections that no key refers to. Each commit removes some too.
  void reap(size_t count_max);
  // Removes keys of a namespace that is being cleared; it looks at no more than `count_max`.
  void sweep(std::string_view ns, size_t count_max);
  // Stores or removes a key without recording it in the history. It is for restores, which discard all
  // histories.
  void overwrite(std::string_view ns, std::string_view key, const Item& item);
  void overwrite_elements(uint64_t id, Collection after) {
    keys_.elements_.exchange(id, std::move(after), keys_.meter());
  }

 private:
  static constexpr std::string_view kExpiredEvent = "expired";
  static constexpr std::string_view kEvictedEvent = "evicted";

  // An uncommitted change of one key. An empty item means that the key doesn't exist.
  struct Step {
    std::string ns;
    Item before;
    Item after;
    std::optional<uint64_t> before_hash = {};  // hash of the old value
    bool is_news = true;                       // false: the key was deleted when its namespace was cleared
    std::string_view event = {};               // keyspace event, for removals that no command has caused
  };

  // Evicts keys if necessary. Returns the refusal if the changes still don't fit.
  [[nodiscard]] std::optional<WriteResult> make_room(std::string_view ns, Share share);

  // What all keys count in the cluster's quota.
  [[nodiscard]] size_t keys_bytes() const {
    return keys_.quota_bytes() + keys_.namespace_bytes(terms_.version);
  }
  // True if the steps give keys a TTL, and add nothing else.
  [[nodiscard]] bool only_adds_ttls() const;
  // What the steps have added to the budget, less what they have freed.
  [[nodiscard]] size_t growth_of(const Budget& budget) const;
  void follow_history_budgets(const Step& step);

  Keys& keys_;
  ChangeLog& log_;
  Terms terms_;
  std::vector<Step> steps_;                                // not committed yet
  std::vector<std::pair<uint64_t, Collection>> replaced_;  // old elements, to undo put_elements()
  size_t bytes_before_;                                    // keys_bytes() before these steps
  // A commit removes two garbage elements for each changed element, so garbage can't pile up.
  uint64_t reaped_for_;     // Elements::changed() at the last removal
  bool has_clash_ = false;  // a long key would get the row of another one
  bool has_changed_keys_ = false;
};

}  // namespace patronus
