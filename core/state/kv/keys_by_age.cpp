// The order in which Eviction::kOldest removes keys. It follows from the keys, and would slow all writes, so
// only the namespaces that need it have it.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/kv/keys.h"

namespace patronus {

void Keys::order_some(WorkMeter& meter) {
  auto& [ns, next] = *unordered_.begin();
  const auto found = spaces_.find(ns);
  if (found == spaces_.end()) return void(unordered_.erase(unordered_.begin()));
  Space& keys = found->second;
  if (std::exchange(keys.keeps_ages, evicts_oldest(ns)) != evicts_oldest(ns)) next.clear();
  if (!keys.keeps_ages && !keys.by_age.empty())
    return meter.add(keys.by_age.drop_some() * limits::kLookedKeyWork);
  const bool is_done = !keys.keeps_ages || keys.by_age.size() + keys.leased_count == keys.items.size();
  auto at = is_done ? keys.items.end() : keys.items.lower_bound(next);
  for (size_t left = limits::kRestoreStepRows; at != keys.items.end() && left > 0; ++at, --left) {
    meter.add(limits::kChangedKeyWork);
    if (!at->lease() && keys.by_age.find(Space::ByAge::of(*at)) == nullptr) keys.by_age.insert(*at);
  }
  if (at == keys.items.end()) {
    unordered_.erase(unordered_.begin());
  } else {
    next = at->key();
  }
}

void Keys::order_all() {
  unordered_.clear();
  for (auto& [ns, keys] : spaces_) {
    keys.keeps_ages = evicts_oldest(ns);
    if (!keys.keeps_ages) continue;
    std::vector<std::pair<Index, const Item*>> ages;
    for (const Item& item : keys.items) {
      if (const KeyView one = item.view(); !one.lease) ages.emplace_back(one.mod_revision, &item);
    }
    std::ranges::stable_sort(ages, {}, &std::pair<Index, const Item*>::first);
    for (const auto& [revision, item] : ages) keys.by_age.insert(keys.by_age.end(), *item);
  }
}

}  // namespace patronus
