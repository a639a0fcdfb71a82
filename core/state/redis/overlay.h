// The keys of the state, with changes on top that the state doesn't have. All commands run on one. A read
// leaves it empty; apply() writes its changes to a transaction; a leader keeps it for the entries that aren't
// applied yet, so that the next script needn't wait for them.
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

// It stays valid whatever happens to the key.
struct Value {
  Item item;  // empty: there is no such key
  Collection elements = {};

  explicit operator bool() const { return static_cast<bool>(item); }
};

// Type and content, for DUMP and for a script's process. In the bytes, the fields of a hash expire by a
// clock that is `clock_ms` ahead of lease time.
[[nodiscard]] std::string dump_value(const Value& value, int64_t clock_ms = 0);
// `key` has the name and the lifetime, and `id` is for a collection. nullopt if the bytes are no value.
[[nodiscard]] std::optional<Value> undump_value(std::string_view bytes, KeyView key, uint64_t id,
                                                protocol::Version version = protocol::kNewest,
                                                int64_t clock_ms = 0);
// The work of that.
[[nodiscard]] Work work_to_undump(std::string_view bytes, protocol::Version version);

// Thrown by an overlay without a state, for anything that wasn't put into it.
struct NeedsState {};

class Overlay {
 public:
  struct Mark {
    size_t steps = 0;
    size_t news = 0;
  };
  struct Change {
    std::string_view ns;
    std::string_view key;  // empty: the namespace is cleared
    const Value& value;
  };
  // `exists` is false for a key that is stored but that nobody sees.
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
  // For one that outlives an entry, since the state may move.
  void set_state(const Keys* state) { state_ = state; }
  // for_each() then visits the stored keys of a namespace that was cleared here, as it does once the clearing
  // is committed.
  void pass_cleared_keys() { passes_cleared_ = true; }
  // So that no change has to move all earlier ones.
  void reserve(size_t changes) {
    steps_.reserve(changes);
    indexed_.reserve(changes);
  }
  // Keys that expire up to this lease time are gone, also if the state hasn't reached it.
  void set_horizon(int64_t lease_ms) { horizon_ms_ = lease_ms; }

  [[nodiscard]] Value find(std::string_view ns, std::string_view key) const;
  // True if something was put under this very name.
  [[nodiscard]] bool has_change(std::string_view ns, std::string_view key) const {
    return latest(ns, key) > 0;
  }
  // In order, from this key on, until `visit` returns false.
  void for_each(std::string_view ns, std::string_view first, const Visitor& visit) const;
  // Like Keys::count(). It looks at all changes of the namespace.
  [[nodiscard]] size_t count(std::string_view ns) const;

  // An empty value deletes the key. Any other has it as its item's key.
  void put(std::string_view ns, std::string_view key, Value value);
  void clear(std::string_view ns) { put(ns, {}, {}); }
  [[nodiscard]] uint64_t new_collection_id();
  [[nodiscard]] std::vector<News>& news() { return news_; }

  [[nodiscard]] Mark mark() const { return {steps_.size(), news_.size()}; }
  void roll_back(Mark to);
  // In the order in which they were made. A change is valid until the next one.
  [[nodiscard]] size_t changes() const { return steps_.size(); }
  [[nodiscard]] Change change(size_t number) const {
    const Step& step = steps_[number];
    return {step.ns, step.value ? step.value.item.key() : step.erased, step.value};
  }
  // Takes out what this change has replaced, so no roll back may end before the change. nullopt: that is in
  // the state.
  [[nodiscard]] std::optional<Value> take_replaced(size_t number);

 private:
  // By key, the latest step, counted from 1.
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
  // What a step has changed in Latest.
  struct Indexed {
    Latest* space = nullptr;
    Latest::iterator name;
    size_t previous = 0;  // step of this key
  };

  // Of the namespace, after it has added the steps that it lacks. Most units are so short that they never pay
  // for that.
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
  mutable std::vector<Indexed> indexed_;                       // for the first steps
  std::vector<News> news_;
  uint64_t last_id_ = 0;
};

}  // namespace patronus::redis
