// The latest hashes of all members' states, and what follows from them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/types.h"
#include "core/node/message.h"
#include "core/raft/configuration.h"

namespace patronus {

class HashBook {
 public:
  // How a member compared with the majority, at the latest index at which that is known.
  struct Standing {
    Index at;
    bool differs = false;
  };

  // Replaces the hashes of this data directory.
  void note(const MemberName& member, std::vector<StateHash> hashes);
  // Compares at the indexes of `self`, which must have been noted. Forgets those that are no members.
  void judge(const Configuration& configuration, const NodeId& self);

  // True if what the book says about the node is about this data directory.
  [[nodiscard]] bool knows(const MemberName& member) const;
  // Index 0 if nothing is known.
  [[nodiscard]] Standing standing(const NodeId& id) const;
  // True if the member has told its hash at this index, at which `self` has one.
  [[nodiscard]] bool has_told(const NodeId& id, Index index) const;
  // The members whose hash differs from that of `self` at the last index that both have, with that index.
  [[nodiscard]] const std::map<NodeId, Index>& others() const { return others_; }

 private:
  struct Page {
    Incarnation incarnation;
    std::vector<StateHash> hashes;
    Standing standing;
  };
  // The member's hash at the entry of `own`.
  [[nodiscard]] std::optional<uint64_t> hash_at(const NodeId& id, const StateHash& own) const;
  [[nodiscard]] std::optional<uint64_t> of_majority(const Configuration& configuration,
                                                    const StateHash& own) const;

  std::map<NodeId, Page> pages_;
  std::map<NodeId, Index> others_;
};

}  // namespace patronus
