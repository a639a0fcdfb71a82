// What one member has measured of its links and its disk: a row of the link matrix.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"

namespace patronus {

// kUnknown: the measurement has just begun, or the peer's release doesn't respond to probes.
enum class LinkState : uint8_t { kUnknown = 1, kUp, kSlow, kDown };

struct LinkReport {
  NodeId peer;
  LinkState state = LinkState::kUnknown;
  // These three are 0 unless the link is up or slow.
  uint32_t round_trip_us = 0;  // the mean of the latest probes
  uint32_t fastest_us = 0;
  uint8_t stalled_percent = 0;

  [[nodiscard]] bool responds() const { return state == LinkState::kUp || state == LinkState::kSlow; }
  void serialize(auto& ar) {
    ar(peer, limits::kNodeIdBytesMax);
    ar(state, LinkState::kDown);
    ar(round_trip_us);
    ar(fastest_us);
    ar(stalled_percent);
  }
  friend bool operator==(const LinkReport&, const LinkReport&) = default;
};

struct LinkRow {
  NodeId node;
  uint32_t sync_us = 0;  // how long a write to the node's log takes; 0 if there was no recent write
  bool has_slow_disk = false;
  // After the node has given up leadership because of slow links: the time until it may do so again.
  // Otherwise 0.
  uint32_t handover_pause_ms = 0;
  std::vector<LinkReport> links = {};

  // Null if the row lacks that peer.
  [[nodiscard]] const LinkReport* link_to(const NodeId& peer) const {
    const auto found = std::ranges::find(links, peer, &LinkReport::peer);
    return found == links.end() ? nullptr : &*found;
  }
  [[nodiscard]] LinkState state_of(const NodeId& peer) const {
    const LinkReport* link = link_to(peer);
    return link == nullptr ? LinkState::kUnknown : link->state;
  }
  void serialize(auto& ar) {
    ar(node, limits::kNodeIdBytesMax);
    ar(sync_us);
    ar(has_slow_disk);
    ar(handover_pause_ms);
    ar(links, limits::kMembersMax, 14);
  }
  friend bool operator==(const LinkRow&, const LinkRow&) = default;
};

}  // namespace patronus
