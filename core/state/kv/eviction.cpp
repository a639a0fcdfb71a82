// Chooses the keys that make way for others, from all namespaces that share a budget.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/transaction.h"

namespace patronus {
namespace {

struct Victim {
  std::string_view ns;
  Item item;
};

struct EvictionGoal {
  size_t bytes = 0;
  size_t count_max = 0;
  Index spared;  // the keys of this entry stay
};

// Merges the namespaces' lists, which are each in the order of eviction.
template <typename Order>
std::vector<Victim> choose_victims(const Keys& keys, const Budget& budget,
                                   SortedList<Item, Order> Space::* list, const EvictionGoal& wanted) {
  struct Cursor {
    std::string_view ns;
    const Space* space = nullptr;
    SortedList<Item, Order>::Position at;
  };
  std::vector<Cursor> cursors;
  // Its changes have an earlier revision, which only the histories of its own namespaces can take.
  const bool is_long_write = std::ranges::any_of(
      keys.holds(), [&](const auto& one) { return one.second.revision == wanted.spared; });
  keys.for_each_space(budget, [&](std::string_view ns, const Space& space) {
    const bool is_others = space.hold ? space.hold->revision != wanted.spared : is_long_write;
    if (!(space.*list).empty() && !is_others &&
        (!budget.is_shared() || keys.registry().settings(ns).eviction != Eviction::kNone))
      cursors.push_back({ns, &space, (space.*list).begin()});
  });
  std::vector<Victim> chosen;
  for (size_t freed = 0; !cursors.empty() && freed < wanted.bytes && chosen.size() < wanted.count_max;) {
    const auto next =
        std::ranges::min_element(cursors, {}, [](const Cursor& one) { return Order::of(*one.at); });
    const auto& all = next->space->*list;
    const Item& item = MUTANT(kEvictLatest) && chosen.empty() ? all.back() : *next->at;
    const KeyView one = item.view();
    keys.meter().add(cursors.size() * limits::kLookedKeyWork);
    const bool is_chosen =
        !chosen.empty() && chosen.front().ns == next->ns && chosen.front().item.key() == one.key;
    if (one.mod_revision != wanted.spared && !is_chosen) {
      chosen.push_back({next->ns, item});
      freed += next->space->is_cleared(one) ? 0 : cost_of(one);
    }
    if (++next->at == all.end()) cursors.erase(next);
  }
  return chosen;
}

}  // namespace

size_t Transaction::evict(const Budget& budget, size_t bytes, size_t count_max) {
  if (bytes == 0 || budget.eviction == Eviction::kNone) return 0;
  // A node has done this between the entries.
  while (keys_.is_unordered()) keys_.order_some(keys_.meter());
  const EvictionGoal wanted{bytes, count_max, terms_.at};
  const std::vector<Victim> chosen = budget.eviction == Eviction::kOldest
                                         ? choose_victims(keys_, budget, &Space::by_age, wanted)
                                         : choose_victims(keys_, budget, &Space::expiring, wanted);
  for (const auto& [ns, item] : chosen) {
    remove(ns, item.key());
    steps_.back().event = kEvictedEvent;
  }
  return chosen.size();
}

}  // namespace patronus
