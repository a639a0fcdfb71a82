// Chooses the keys to evict, from all namespaces that share a budget.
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

// Which keys a pass takes, by their TTL (kShortTtlMs).
enum class Ttls : uint8_t { kAll, kLongOrNone, kShort };

struct EvictionGoal {
  size_t bytes = 0;  // that are still to be freed
  size_t count_max = 0;
  Index spared;  // keys with this revision are not evicted
};

// These two return the position after the keys with a short TTL at the beginning of a list.
auto skip_short_ttls(const Keys& keys, const Space& space, const SortedList<Item, Space::ByExpiry>& list,
                     Index) {
  return list.lower_bound({space.short_ttl_end(keys.lease_ms()) + 1, ""});
}

auto skip_short_ttls(const Keys& keys, const Space& space, const SortedList<Item, Space::ByAge>& list,
                     Index spared) {
  auto at = list.lower_bound(space.short_ttls_until);
  const Item* last = nullptr;
  for (; at != list.end() && at->mod_revision() != spared && space.has_short_ttl(*at, keys.lease_ms());
       ++at) {
    keys.meter().add(limits::kLookedKeyWork);
    last = &*at;
  }
  if (last != nullptr) space.short_ttls_until = Space::ByAge::of(*last);
  // Only this entry's own keys may follow.
  return at != list.end() && at->mod_revision() == spared ? list.end() : at;
}

// Merges the namespaces' lists, which are each in the order of eviction, and appends to `chosen`.
template <typename Order>
void choose_victims(const Keys& keys, const Budget& budget, SortedList<Item, Order> Space::* list, Ttls ttls,
                    EvictionGoal& goal, std::vector<Victim>& chosen) {
  struct Cursor {
    std::string_view ns;
    const Space* space = nullptr;
    SortedList<Item, Order>::Position at;
  };
  std::vector<Cursor> cursors;
  // A long write's changes have an earlier revision, so it may evict only in the namespaces that it holds.
  const bool is_long_write = std::ranges::any_of(
      keys.holds(), [&](const auto& held) { return held.second.revision == goal.spared; });
  keys.for_each_space(budget, [&](std::string_view ns, const Space& space) {
    const auto& all = space.*list;
    const bool is_others = space.hold ? space.hold->revision != goal.spared : is_long_write;
    if (all.empty() || is_others ||
        (budget.is_shared() && keys.registry().settings(ns).eviction == Eviction::kNone))
      return;
    const bool skips = ttls == Ttls::kLongOrNone && space.has_short_ttl(*all.begin(), keys.lease_ms());
    const auto first = skips ? skip_short_ttls(keys, space, all, goal.spared) : all.begin();
    if (first != all.end()) cursors.push_back({ns, &space, first});
  });
  while (!cursors.empty() && goal.bytes > 0 && chosen.size() < goal.count_max) {
    const auto next =
        std::ranges::min_element(cursors, {}, [](const Cursor& cursor) { return Order::of(*cursor.at); });
    const auto& all = next->space->*list;
    const Item& item = MUTANT(kEvictLatest) && chosen.empty() ? all.back() : *next->at;
    const KeyView entry = item.view();
    keys.meter().add(cursors.size() * limits::kLookedKeyWork);
    const bool is_chosen =
        !chosen.empty() && chosen.front().ns == next->ns && chosen.front().item.key() == entry.key;
    const bool is_in_pass =
        ttls == Ttls::kAll || next->space->has_short_ttl(item, keys.lease_ms()) == (ttls == Ttls::kShort);
    if (entry.mod_revision != goal.spared && !is_chosen && is_in_pass) {
      chosen.push_back({next->ns, item});
      goal.bytes -= next->space->is_cleared(entry) ? 0 : std::min(goal.bytes, cost_of(entry));
    }
    if (++next->at == all.end()) cursors.erase(next);
  }
}

}  // namespace

size_t Transaction::evict(const Budget& budget, size_t bytes, size_t count_max) {
  if (bytes == 0 || budget.eviction == Eviction::kNone) return 0;
  // Usually the node has finished the age index between log entries.
  while (keys_.is_unordered()) keys_.order_some(keys_.meter());
  EvictionGoal goal{bytes, count_max, terms_.at};
  std::vector<Victim> chosen;
  const auto choose = [&](Ttls ttls) {
    budget.eviction == Eviction::kOldest
        ? choose_victims(keys_, budget, &Space::by_age, ttls, goal, chosen)
        : choose_victims(keys_, budget, &Space::expiring, ttls, goal, chosen);
  };
  const bool has_two_passes = terms_.version >= protocol::kShortTtlsLast;
  choose(has_two_passes ? Ttls::kLongOrNone : Ttls::kAll);
  if (has_two_passes && goal.bytes > 0) choose(Ttls::kShort);
  for (const auto& [ns, item] : chosen) {
    remove(ns, item.key());
    steps_.back().event = kEvictedEvent;
  }
  return chosen.size();
}

}  // namespace patronus
