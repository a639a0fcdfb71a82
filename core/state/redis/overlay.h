// An overlay is a view of the replicated keys (the state) with uncommitted changes on top. All commands run
// on an overlay. A read leaves it empty. apply() writes its changes to a transaction. A leader keeps an
// overlay with the entries that aren't applied yet, so that the next script needn't wait for them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/work.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/kv/keys.h"
#include "core/state/news.h"

namespace patronus::redis {

// A snapshot of a key and its elements. It stays valid if the key changes or is deleted.
struct Value {
  Item item;  // empty: there is no such key
  Collection elements = {};

  explicit operator bool() const { return static_cast<bool>(item); }
};

// Serializes the value's type and content, for DUMP and for the script process. `clock_ms` is added to the
// expiry times of hash fields.
[[nodiscard]] std::string dump_value(const Value& value, int64_t clock_ms = 0);
// The inverse of dump_value(). `key` supplies the name, expiry and lease, and `id` becomes the id of a
// collection. nullopt if the bytes are invalid.
[[nodiscard]] std::optional<Value> undump_value(std::string_view bytes, KeyView key, uint64_t id,
                                                protocol::Version version = protocol::kNewest,
                                                int64_t clock_ms = 0);
// The work that undump_value() needs for these bytes.
[[nodiscard]] Work work_to_undump(std::string_view bytes, protocol::Version version);

// Thrown by an overlay without a state, for anything that wasn't put into it.
struct NeedsState {};

class Overlay {
 public:
  // A savepoint for roll_back(): the numbers of changes and of notifications so far.
  struct Mark {
    size_t steps = 0;
    size_t news = 0;
  };
  struct Change {
    std::string_view ns;
    std::string_view key;  // empty: the namespace is cleared
    const Value& value;
  };
  // `exists` is false for a key that is expired or deleted, but still stored.
  using Visitor = std::function<bool(const KeyView& entry, bool exists)>;

  // The state may be null.
  explicit Overlay(const Keys* state) : state_(state) {}
  Overlay(const Overlay& other)
      : state_(other.state_),
        horizon_ms_(other.horizon_ms_),
        passes_cleared_(other.passes_cleared_),
        steps_(other.steps_),
        news_(other.news_),
        last_id_(other.last_id_) {}
  Overlay& operator=(const Overlay&) = delete;

  [[nodiscard]] bool has_state() const { return state_ != nullptr; }
  [[nodiscard]] const Keys& state() const;
  // An overlay that outlives a log entry must call this, since the state may move in memory.
  void set_state(const Keys* state) { state_ = state; }
  // Makes for_each() also visit the stored keys of a namespace that this overlay has cleared, as it would
  // after the clearing is committed.
  void pass_cleared_keys() { passes_cleared_ = true; }
  // Reserves capacity, so that a later change doesn't have to move all earlier ones.
  void reserve(size_t changes) {
    steps_.reserve(changes);
    indexed_.reserve(changes);
  }
  // Hides the keys that expire at or before this lease time, even if the state hasn't reached it.
  void set_horizon(int64_t lease_ms) { horizon_ms_ = lease_ms; }

  [[nodiscard]] Value find(std::string_view ns, std::string_view key) const;
  // True if the overlay has changed this key. Clearing the namespace doesn't count.
  [[nodiscard]] bool has_change(std::string_view ns, std::string_view key) const {
    return latest(ns, key) > 0;
  }
  // Visits the keys in order, from `first` on, until `visit` returns false.
  void for_each(std::string_view ns, std::string_view first, const Visitor& visit) const;
  // Like Keys::count(). It looks at all changes of the namespace.
  [[nodiscard]] size_t count(std::string_view ns) const;

  // An empty value deletes the key. Otherwise the key of `value.item` must equal `key`.
  void put(std::string_view ns, std::string_view key, Value value);
  void clear(std::string_view ns) { put(ns, {}, {}); }
  [[nodiscard]] uint64_t new_collection_id();
  [[nodiscard]] std::vector<News>& news() { return news_; }

  [[nodiscard]] Mark mark() const { return {steps_.size(), news_.size()}; }
  void roll_back(Mark to);
  // Changes are numbered from 0, in the order in which they were made. A Change is valid until the next
  // put().
  [[nodiscard]] size_t changes() const { return steps_.size(); }
  [[nodiscard]] Change change(size_t number) const {
    const Step& step = steps_[number];
    return {step.ns, step.value ? step.value.item.key() : step.erased, step.value};
  }
  // Removes and returns the value that change `number` has replaced. Afterwards, a rollback must not stop
  // between that value's change and this one. nullopt if the replaced value is in the state.
  [[nodiscard]] std::optional<Value> take_replaced(size_t number);

 private:
  // Maps each key to its latest step, counted from 1.
  using Latest = std::map<std::string, size_t, std::less<>>;
  struct Step {
    Step(std::string_view its_ns, std::string_view key, Value&& its_value)
        : ns(its_ns), value(std::move(its_value)) {
      if (!value) erased = key;
    }

    std::string ns;
    std::string erased;  // the key, if there is no value
    Value value;
  };
  // The undo record for a step's change of Latest.
  struct Indexed {
    Latest* space = nullptr;
    Latest::iterator name;
    size_t previous = 0;  // the key's previous step; 0: none
  };

  // Brings the index up to date, and returns its part for this namespace. It is built lazily, since most
  // units are too short to need it.
  [[nodiscard]] const Latest& index(std::string_view ns) const;
  // The latest step of the key, or with `or_clearing` also one that clears the namespace. 0 if there is none.
  [[nodiscard]] size_t latest(std::string_view ns, std::string_view key, bool or_clearing = false) const;
  [[nodiscard]] bool is_over(const Item& item) const {
    return item.expires_lease_ms() != 0 && item.expires_lease_ms() <= horizon_ms_;
  }

  const Keys* state_;
  int64_t horizon_ms_ = 0;
  bool passes_cleared_ = false;
  std::vector<Step> steps_;
  mutable std::map<std::string, Latest, std::less<>> latest_;  // by namespace
  mutable std::vector<Indexed> indexed_;                       // one for each step that is in the index
  std::vector<News> news_;
  uint64_t last_id_ = 0;
};

}  // namespace patronus::redis
