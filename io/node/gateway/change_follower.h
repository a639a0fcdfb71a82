// Tells in which namespaces keys have changed since the last look. One that a long write holds is left out
// until that is done, since its changes all have the revision at which it began.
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
    Index before;          // everything up to here was seen at the last look, unless it was held
    bool is_known = true;  // false: any namespace may have changed, for example by a restore
    // Each with the revision after which its changes are new.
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
  // For as long as nobody is interested.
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
