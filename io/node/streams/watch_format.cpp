#include "io/node/streams/watch_format.h"

#include <algorithm>
#include <map>

namespace patronus {

std::optional<Index> compacted_for(const WatchList& watched, const ChangeLog& log) {
  std::optional<Index> latest;
  for (const Watch& watch : watched.all) {
    const Index seen = std::max(watched.seen, watch.from.prev());
    const Index compacted = log.to_watch(watch.ns, seen).compacted();
    if (seen < compacted) latest = std::max(latest.value_or(compacted), compacted);
  }
  return latest;
}

UnseenChanges::UnseenChanges(const WatchList& watched, const ChangeLog& log, Index applied) : last_(applied) {
  std::map<std::string_view, Index> seen;
  for (const Watch& watch : watched.all) {
    const Index own = std::max(watched.seen, watch.from.prev());
    Index& least = seen.try_emplace(watch.ns, own).first->second;
    least = std::min(least, own);
  }
  for (const Watch& watch : watched.all) {
    const auto position = seen.extract(watch.ns);
    if (position.empty()) continue;
    const ChangeList changes = log.to_watch(watch.ns, position.mapped());
    last_ = std::min(last_, changes.last(applied));
    const auto first = changes.after(position.mapped());
    if (first != changes.end()) rests_.push_back({watch.ns, first, changes.end()});
  }
}

std::optional<Index> UnseenChanges::next(std::vector<Change>& changes, size_t& taken) {
  changes.clear();
  if (rests_.empty()) return std::nullopt;
  const Index revision =
      std::ranges::min_element(rests_, {}, [](const Rest& rest) { return rest.at->revision; })->at->revision;
  if (revision > last_) return std::nullopt;
  auto skipped = static_cast<std::ptrdiff_t>(taken);
  for (Rest& rest : rests_) {
    if (skipped > 0) {
      const auto end = std::ranges::upper_bound(rest.at, rest.end, revision, {}, &KeyChange::revision);
      const std::ptrdiff_t own = std::min(skipped, end - rest.at);
      rest.at += own;
      skipped -= own;
    }
    for (; rest.at != rest.end && rest.at->revision == revision; ++rest.at) {
      if (changes.size() == kChangesAtOnce) {
        taken += changes.size();
        return revision;
      }
      changes.push_back({rest.ns, &*rest.at});
    }
  }
  taken = 0;
  std::erase_if(rests_, [](const Rest& rest) { return rest.at == rest.end; });
  return revision;
}

}  // namespace patronus
