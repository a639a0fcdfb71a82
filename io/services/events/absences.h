// Corrects the history of failed nodes with what this node has observed. The leader alone can't tell that
// history: it knows nothing from before its election, it may be the node that was down, and nothing can be
// written without a majority. An absence is a long period in which neither this node nor its leader heard a
// member.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "io/services/events/recording_node.h"

namespace patronus::events {

class EventWrite;

class AbsenceRecorder {
 public:
  // Call it at every tick, also without a leader.
  void observe(const RecordingNode& node);
  // Adds missing events, and corrects the times of others. Call it while the node is current, with an empty
  // write. `all_down_ms`: the start of an outage that no running node has witnessed, if there was one.
  void record(const RecordingNode& node, std::optional<int64_t> all_down_ms, EventWrite& write);

 private:
  struct Absence {
    Instant since;
    bool is_start_known = false;  // false: `since` is only when this node began to observe the member
    // It began while this node heard no leader, so perhaps this node was the one that was cut off.
    bool began_without_leader = false;
    Instant until = Instant::never();
  };
  struct Observed {
    Absence current;                 // since the member was last heard, however recently
    std::vector<Absence> past = {};  // oldest first
  };

  // Returns true if it has changed the write. `is_last`: the member has not been absent since.
  static bool reconcile(const RecordingNode& node, const NodeId& id, const Absence& absence, bool is_last,
                        std::optional<int64_t> all_down_ms, EventWrite& write);

  std::map<NodeId, Observed> members_;
  std::optional<Index> agreed_;  // the head's revision at which the history agreed with all absences
};

}  // namespace patronus::events
