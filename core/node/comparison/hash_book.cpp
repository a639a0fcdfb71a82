#include "core/node/comparison/hash_book.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/raft/quorum.h"

namespace patronus {

void HashBook::note(const MemberName& member, std::vector<StateHash> hashes) {
  Page& page = pages_[member.id];
  if (page.incarnation != member.incarnation) page = {member.incarnation, {}, {}};
  page.hashes = std::move(hashes);
}

// The terms must match too: entries with the same index but different terms are different entries, so their
// states may rightly differ.
std::optional<uint64_t> HashBook::hash_at(const NodeId& id, const StateHash& own) const {
  const auto page = pages_.find(id);
  if (page == pages_.end()) return std::nullopt;
  const auto at = std::ranges::find_if(page->second.hashes, [&](const StateHash& reported) {
    return (reported.index == own.index || MUTANT(kCompareAnyIndex)) && reported.term == own.term;
  });
  return at == page->second.hashes.end() ? std::nullopt : std::optional(at->hash);
}

std::optional<uint64_t> HashBook::of_majority(const Configuration& configuration,
                                              const StateHash& own) const {
  for (const Member& member : configuration.members) {
    const std::optional<uint64_t> hash = hash_at(member.id, own);
    const auto has_it = [&](const Member& other) { return hash_at(other.id, own) == hash; };
    if (hash && quorum::has_majority(configuration, has_it)) return hash;
  }
  return std::nullopt;
}

void HashBook::judge(const Configuration& configuration, const NodeId& self) {
  std::erase_if(pages_, [&](const auto& page) {
    return page.first != self && !configuration.is_member(page.first, page.second.incarnation);
  });
  others_.clear();
  for (const StateHash& own : pages_.at(self).hashes) {
    const std::optional<uint64_t> majority = of_majority(configuration, own);
    for (auto& [id, page] : pages_) {
      const std::optional<uint64_t> hash = hash_at(id, own);
      if (!hash) continue;
      if (majority && own.index >= page.standing.at) page.standing = {own.index, hash != majority};
      if (hash == own.hash) {
        others_.erase(id);
      } else {
        others_[id] = own.index;
      }
    }
  }
}

bool HashBook::knows(const MemberName& member) const {
  const auto page = pages_.find(member.id);
  return page != pages_.end() && page->second.incarnation == member.incarnation;
}

bool HashBook::has_reported(const NodeId& id, Index index) const {
  const auto page = pages_.find(id);
  return page != pages_.end() && std::ranges::count(page->second.hashes, index, &StateHash::index) > 0;
}

HashBook::Standing HashBook::standing(const NodeId& id) const {
  const auto page = pages_.find(id);
  return page == pages_.end() ? Standing{} : page->second.standing;
}

}  // namespace patronus
