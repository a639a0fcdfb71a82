// Finds out what has happened in the cluster, from the replicated state: audit records, changes of the
// leader, and the status of sites and paths.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/state_view.h"

namespace patronus {

struct ClusterEvent {
  Index revision;  // of a site's or path's status: it changed at this revision or shortly before
  int64_t wall_ms = 0;
  bool is_for_admins = false;
  std::string text;     // the message, in JSON
  Index found_at = {};  // with all events that were found together, a client knows everything up to here
};

class EventFinder {
 public:
  // What happened since the last call, in order. The first call returns the latest past events, and so does
  // one after a long time.
  [[nodiscard]] std::vector<ClusterEvent> find(const StateView& store);
  // Events up to this revision may be missing.
  [[nodiscard]] Index forgotten() const { return forgotten_; }

 private:
  void skip_forgotten(const StateView& store);
  void add_records(const StateView& store, std::vector<ClusterEvent>& found) const;
  void add_leaders(const StateView& store, std::vector<ClusterEvent>& found);
  // Without those that are older than `since_ms`.
  void add_statuses(const StateView& store, int64_t since_ms, std::vector<ClusterEvent>& found);

  bool has_begun_ = false;
  Index seen_;
  Index forgotten_;
  uint64_t leader_changes_ = 0;
  // The last status of each, and when something about it changed last: it may have changed back meanwhile.
  std::map<std::string, std::pair<std::string_view, int64_t>> sites_;
  std::map<PathKey, std::pair<PathStatus, int64_t>> paths_;
};

// Tells a client that it lacks events, or that a snapshot was restored: it must load everything again.
[[nodiscard]] std::string reset_message(Index revision, int64_t wall_ms);

}  // namespace patronus
