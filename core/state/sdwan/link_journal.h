// Records which links (pairs of sites) the latest entries have changed, so that a node can notify the
// affected site agents without scanning all pairs. It is not replicated.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/state/sdwan/pair_index.h"

namespace patronus {

class LinkJournal {
 public:
  static constexpr size_t kKept = 8'192;

  // A change of a site itself is a link with an empty destination.
  void note(const SiteLink& link, Index at) {
    notes_.emplace_back(at, link);
    if (notes_.size() <= kKept) return;
    forgotten_ = std::max(forgotten_, notes_.front().first);
    notes_.pop_front();
  }
  // Clears the journal: readers must assume that anything has changed up to this entry.
  void forget(Index at) {
    notes_.clear();
    forgotten_ = at;
  }

  // The links that later entries have touched, with repetitions; nullopt if that is not known.
  [[nodiscard]] std::optional<std::vector<SiteLink>> after(Index seen) const {
    if (seen < forgotten_) return std::nullopt;
    std::vector<SiteLink> links;
    for (auto at = notes_.rbegin(); at != notes_.rend() && at->first > seen; ++at)
      links.push_back(at->second);
    return links;
  }

 private:
  std::deque<std::pair<Index, SiteLink>> notes_;
  Index forgotten_;
};

}  // namespace patronus
