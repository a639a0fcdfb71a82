// The link matrix: what each member measures of its links to the others, and of its disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/node/links/link_row.h"
#include "io/contract/fields.h"

namespace patronus::contract {

struct LinkView {
  NodeId peer = {};
  LinkState state = LinkState::kUnknown;
  std::optional<uint64_t> round_trip_us = {};
  std::optional<uint64_t> fastest_us = {};
  std::optional<uint64_t> stalled_percent = {};

  Object table() {
    return {"Link",
            {{"peer", peer},
             {"state", state, one_of("unknown up slow down", LinkState::kUnknown),
              "slow: probes frequently stall. down: no probe has returned for 5 s, or for the contact "
              "timeout if that is longer. unknown: probing has just started, or the peer's release does not "
              "support probes."},
             {"round_trip_us", round_trip_us, kOptional, "Mean round-trip time of the last 30 probes."},
             {"fastest_us", fastest_us, kOptional},
             {"stalled_percent", stalled_percent, kOptional,
              "Percentage of those probes that took 150 ms longer than the fastest."}}};
  }
};

struct NodeLinks {
  NodeId node = {};
  std::optional<uint64_t> sync_us = {};
  std::vector<LinkView> links = {};

  // Null if there is none.
  [[nodiscard]] const LinkView* link_to(const NodeId& peer) const {
    const auto found = std::ranges::find(links, peer, &LinkView::peer);
    return found == links.end() ? nullptr : &*found;
  }
  Object table() {
    return {"NodeLinks",
            {{"node", node},
             {"sync_us", sync_us, kOptional,
              "Log write latency. Omitted if the node has not written in the last minute."},
             {"links", links}}};
  }
};

}  // namespace patronus::contract
