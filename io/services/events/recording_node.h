// What the recorder knows about its own node at one moment.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/time.h"
#include "core/state/state_view.h"

namespace patronus::events {

// For each other member, when this node or its leader last heard it; nullopt if this node doesn't know.
using LastContacts = std::map<NodeId, std::optional<Instant>>;

struct RecordingNode {
  const StateView& state;
  Instant now;
  int64_t wall_ms = 0;  // the cluster's time
  Duration contact_timeout{};
  bool is_current = false;  // the node hears the leader and has applied an entry of its term
  bool leads = false;
  Duration silence{};     // the time since the node last heard a leader or was the leader
  Term leader_term = {};  // that leader's term; 0 once the node has given it up, or if it has heard none
  LastContacts members = {};

  [[nodiscard]] int64_t wall_ms_at(Instant instant) const { return wall_ms - in_ms(now - instant); }
};

}  // namespace patronus::events
