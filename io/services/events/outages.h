// Records outages, which are long periods without a leader, once they are over. Every node takes part,
// because a leader that has just started doesn't know how long the cluster had none. A witness does: that is
// a node that heard the previous leader and has kept running. If no witness responds, the leader estimates.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/base/protocol.h"
#include "io/services/events/recording_node.h"
#include "io/storage/history/query.h"

namespace patronus::protocol {

// A witness also records that a period without a leader was short, so the leader may estimate the others.
inline constexpr Version kOutageEstimates = 5;

}  // namespace patronus::protocol

namespace patronus::events {

class EventWrite;

class OutageRecorder {
 public:
  // Call it at every tick, also without a leader.
  void observe(const RecordingNode& node);
  // Call it while the node is current.
  void record(const RecordingNode& node, EventWrite& write);

  // Returns the query for this node's measurements that an estimate needs, once. Pass its result to take().
  [[nodiscard]] std::optional<history::Query> take_query() { return std::exchange(query_, std::nullopt); }
  // Returns false if the result belongs to another query.
  bool take(const history::Answer& result);
  // The start of the latest outage that this node has estimated; nullopt if there is none.
  [[nodiscard]] std::optional<int64_t> estimated_start_ms() const { return estimated_start_ms_; }

 private:
  struct Estimate {
    Index change;  // the leader change that ended the outage
    Instant due;   // witnesses have time until then
    int64_t began_ms = 0;
  };

  // Returns false if the change must be examined again at the next tick.
  bool examine(const RecordingNode& node, const LeaderChange& before, const LeaderChange& change,
               EventWrite& write);

  std::map<Term, Instant> leader_contacts_;  // when this node last heard each of the latest leaders
  Term checked_;                             // outages are recorded up to this term
  std::optional<Estimate> estimate_;
  std::optional<history::Query> query_;
  std::optional<int64_t> estimated_start_ms_;
};

}  // namespace patronus::events
