// Reports changed keys to this node's clients that use client-side caching. Unlike a history, the feed is not
// part of the replicated state and has no gaps. It has only the namespaces that a client follows, and apply()
// never reads it. It also counts the expired keys of all namespaces.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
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
    if (!is_requested && item && item.expires_lease_ms() != 0 && item.expires_lease_ms() <= lease_ms_)
      count_expired(ns);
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

  // Sets the lease time of the entry whose changes are added next.
  void set_time(int64_t lease_ms) { lease_ms_ = std::max(lease_ms_, lease_ms); }
  // How many keys of the namespace have expired since this object was created.
  [[nodiscard]] uint64_t expired(std::string_view ns) const {
    const auto at = expired_.find(ns);
    return at == expired_.end() ? 0 : at->second;
  }

 private:
  // Bounds memory, since clients can use any number of namespaces. At this limit, all counts are reset.
  static constexpr size_t kCountedNamespacesMax = 65'536;

  void count_expired(std::string_view ns) {
    auto at = expired_.find(ns);
    if (at == expired_.end()) {
      if (expired_.size() == kCountedNamespacesMax) expired_.clear();
      at = expired_.emplace(ns, 0).first;
    }
    ++at->second;
  }

  std::multiset<std::string, std::less<>> followed_;
  std::vector<Change> changes_;
  uint64_t last_ = 0;
  int64_t lease_ms_ = 0;
  std::map<std::string, uint64_t, std::less<>> expired_;
};

}  // namespace patronus
