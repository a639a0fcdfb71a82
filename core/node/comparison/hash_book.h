// Stores the state hashes that members have reported, and works out which members differ from the majority.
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
  // Whether a member's hash differed from the majority's, at the latest index for which that is known.
  struct Standing {
    Index at;
    bool differs = false;
  };

  // Stores the hashes that a member has reported, replacing its earlier report.
  void note(const MemberName& member, std::vector<StateHash> hashes);
  // Compares all members' hashes at each index for which `self` has one; call note() for `self` first.
  // Forgets nodes that are no longer members.
  void judge(const Configuration& configuration, const NodeId& self);

  // True if the stored hashes of this node id come from this incarnation (data directory).
  [[nodiscard]] bool knows(const MemberName& member) const;
  // Standing::at is 0 if nothing is known about the member.
  [[nodiscard]] Standing standing(const NodeId& id) const;
  // True if the member has reported a hash for this index.
  [[nodiscard]] bool has_reported(const NodeId& id, Index index) const;
  // The members whose hash differs from that of `self` at the last index that both have, with that index.
  [[nodiscard]] const std::map<NodeId, Index>& others() const { return others_; }

 private:
  // What is known about one member.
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
