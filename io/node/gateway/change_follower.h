// Finds the namespaces whose keys have changed since the last call of look(). A namespace that a long write
// (a write that spans several log entries) holds is reported only when the write is done, since all of its
// changes have the revision at which it began.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/state_view.h"

namespace patronus {

class ChangeFollower {
 public:
  struct Found {
    Index before;          // the previous look() covered changes up to here, except in held namespaces
    bool is_known = true;  // false: any namespace may have changed, for example by a restore
    // Each namespace maps to the revision after which its changes are new.
    std::map<std::string, Index, std::less<>> changed = {};
    std::map<std::string, Index, std::less<>> newly_held = {};
  };

  [[nodiscard]] Found look(const StateView& store) {
    Found found{std::exchange(seen_, store.applied())};
    if (found.before == seen_) return found;
    const Keys& keys = store.kv();
    for (const auto& [ns, hold] : keys.holds()) {
      if (held_.emplace(ns, found.before).second) found.newly_held.emplace(ns, found.before);
    }
    std::erase_if(held_, [&](const auto& entry) {
      return !keys.is_held(entry.first) && found.changed.insert(entry).second;
    });
    found.is_known = store.change_log().for_each_changed(found.before, [&](std::string_view ns) {
      if (!keys.is_held(ns) && !found.changed.contains(ns)) found.changed.emplace(ns, found.before);
    });
    return found;
  }
  // Advances like look(), but without a result. It is cheaper while nobody watches.
  void skip(const StateView& store) {
    if (store.kv().holds().empty() && held_.empty()) {
      seen_ = store.applied();
    } else {
      (void)look(store);
    }
  }
  [[nodiscard]] Index seen() const { return seen_; }

 private:
  Index seen_;
  std::map<std::string, Index, std::less<>> held_;
};

}  // namespace patronus
