// Finds out what has happened in the cluster, from the replicated state: audit records, changes of the
// leader, and the statuses of the bundled application.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/state_view.h"
#include "io/base/json/writer.h"
#include "io/services/bundling/service.h"

namespace patronus {

struct ClusterEvent {
  Index revision;  // of a site's or path's status: it changed at this revision or shortly before
  int64_t wall_ms = 0;
  bool is_for_admins = false;
  std::string text;     // the message, in JSON
  Index found_at = {};  // with all events that were found together, a client knows everything up to here
};

// `put` writes the fields of its data.
[[nodiscard]] ClusterEvent make_event(std::string_view type, Index revision, int64_t wall_ms,
                                      const std::function<void(json::Writer&)>& put);

class EventFinder {
 public:
  explicit EventFinder(api::BundledService* bundled = nullptr) : bundled_(bundled) {}

  // What happened since the last call, in order. The first call returns the latest past events, and so does
  // one after a long time.
  [[nodiscard]] std::vector<ClusterEvent> find(const StateView& store);
  // Events up to this revision may be missing.
  [[nodiscard]] Index forgotten() const { return forgotten_; }

 private:
  void skip_forgotten(const StateView& store);
  void add_records(const StateView& store, std::vector<ClusterEvent>& found) const;
  void add_leaders(const StateView& store, std::vector<ClusterEvent>& found);

  api::BundledService* bundled_;
  bool has_begun_ = false;
  Index seen_;
  Index forgotten_;
  uint64_t leader_changes_ = 0;
};

// Tells a client that it lacks events, or that a snapshot was restored: it must load everything again.
[[nodiscard]] std::string reset_message(Index revision, int64_t wall_ms);

}  // namespace patronus
