#include "io/node/streams/watch_format.h"

#include <algorithm>

namespace patronus {

std::optional<Index> compacted_for(const WatchList& watched, const ChangeLog& log) {
  std::optional<Index> latest;
  for (const Watch& watch : watched.all) {
    const Index compacted = log.of(watch.ns).compacted();
    if (std::max(watched.seen, watch.from.prev()) < compacted)
      latest = std::max(latest.value_or(compacted), compacted);
  }
  return latest;
}

UnseenChanges::UnseenChanges(const WatchList& watched, const ChangeLog& log) {
  for (const Watch& watch : watched.all) {
    if (std::ranges::find(rests_, watch.ns, &Rest::ns) != rests_.end()) continue;
    const ChangeList changes = log.of(watch.ns);
    const auto first = changes.after(watched.seen);
    if (first != changes.end()) rests_.push_back({watch.ns, first, changes.end()});
  }
}

std::optional<Index> UnseenChanges::next(std::vector<Change>& changes) {
  changes.clear();
  if (rests_.empty()) return std::nullopt;
  const Index revision =
      std::ranges::min_element(rests_, {}, [](const Rest& rest) { return rest.at->revision; })->at->revision;
  for (Rest& rest : rests_) {
    for (; rest.at != rest.end && rest.at->revision == revision; ++rest.at)
      changes.push_back({rest.ns, &*rest.at});
  }
  std::erase_if(rests_, [](const Rest& rest) { return rest.at == rest.end; });
  return revision;
}

}  // namespace patronus
