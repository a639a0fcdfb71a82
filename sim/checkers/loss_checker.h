// Checks a cluster whose disks are rolled back and copied at will. Committed entries can be lost then, so
// the committed logs of the machines form a tree. No node may mix two branches or give up its own without an
// operator, and nodes of different branches must report each other.
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>

#include "sim/world/host.h"

namespace patronus::sim {

class LossChecker {
 public:
  // Call it after each step of a node, from the beginning of the world.
  void after_step(const Host& host);
  // The machine has got another disk, or an older copy of its own.
  void forget(HostId host) { seen_.erase(host); }
  // Call it when the network has been whole for longer than the interval of reports. Returns the number of
  // nodes that report another one.
  [[nodiscard]] size_t check_reports() const;

 private:
  using EntryKey = uint64_t;  // 0: before the first entry
  struct TreeEntry {
    EntryKey parent = 0;
    Index index;
  };
  struct Seen {
    const Host* host = nullptr;
    uint32_t boots = 0;
    Incarnation incarnation;
    Index index;
    EntryKey head = 0;   // the last entry that this process knows to be committed
    EntryKey proof = 0;  // the last such entry that its disk names too
    Index proof_index;
  };

  void follow(const Host& host, Seen& seen);
  [[nodiscard]] bool contradict(EntryKey entry, EntryKey other) const;
  // The machine whose process this node's link to `id` leads to; null if it isn't running.
  [[nodiscard]] const Seen* linked(const Host& from, const NodeId& id) const;

  std::unordered_map<EntryKey, TreeEntry> tree_;
  std::map<HostId, Seen> seen_;
};

}  // namespace patronus::sim
