// Builds or drops Space::by_age, the index by which Eviction::kOldest chooses keys. The index slows down all
// writes, so only namespaces with that policy have it.
#include <utility>

#include "core/state/kv/keys.h"

namespace patronus {

void Keys::order_some(WorkMeter& meter) {
  auto& [ns, next] = *unordered_.begin();
  const auto found = spaces_.find(ns);
  if (found == spaces_.end()) return void(unordered_.erase(unordered_.begin()));
  Space& keys = found->second;
  if (std::exchange(keys.keeps_ages, evicts_oldest(ns)) != evicts_oldest(ns)) next.clear();
  keys.short_ttls_until = {};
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

}  // namespace patronus
