// Tells this node's clients that cache keys which keys have changed. Unlike a history it is not part of the
// state and has no gaps. It has only the namespaces that somebody follows, and apply() never reads it.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/kv/item.h"

namespace patronus {

class KeyFeed {
 public:
  struct Change {
    // Rises with each change. A revision can't order them, since one entry may change a key twice.
    uint64_t number = 0;
    std::string ns;
    Item item;                  // has the key; empty: any key of the namespace may have changed
    bool is_requested = false;  // false: the key has expired or was evicted
  };

  // A namespace is followed until each follow() has had its unfollow(). Call take() in each turn meanwhile.
  void follow(std::string ns) { followed_.insert(std::move(ns)); }
  void unfollow(std::string_view ns) { followed_.erase(followed_.find(ns)); }
  [[nodiscard]] bool follows(std::string_view ns) const { return followed_.contains(ns); }

  void add(std::string_view ns, const Item& item, bool is_requested) {
    if (follows(ns)) changes_.push_back({++last_, std::string(ns), item, is_requested});
  }
  void add_all_keys(std::string_view ns) { add(ns, {}, false); }
  void add_all_namespaces() {
    for (const std::string& ns : followed_) add_all_keys(ns);
  }

  // The number of the latest change.
  [[nodiscard]] uint64_t last() const { return last_; }
  [[nodiscard]] bool empty() const { return changes_.empty(); }
  [[nodiscard]] std::vector<Change> take() { return std::exchange(changes_, {}); }

 private:
  std::multiset<std::string, std::less<>> followed_;
  std::vector<Change> changes_;
  uint64_t last_ = 0;
};

}  // namespace patronus
