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
  BODY("Link");
  NodeId FIELD(peer);
  LinkState FIELD_OR(
      state, LinkState::kUnknown, one_of("unknown up slow down", LinkState::kUnknown),
      "slow: probes frequently stall. down: no probe has returned for 5 s, or for the contact "
      "timeout if that is longer. unknown: probing has just started, or the peer's release does not "
      "support probes.");
  std::optional<uint64_t> FIELD(round_trip_us, kOptional, "Mean round-trip time of the last 30 probes.");
  std::optional<uint64_t> FIELD(fastest_us, kOptional);
  std::optional<uint64_t> FIELD(stalled_percent, kOptional,
                                "Percentage of those probes that took 150 ms longer than the fastest.");
};

struct NodeLinks {
  BODY("NodeLinks");
  NodeId FIELD(node);
  std::optional<uint64_t> FIELD(sync_us, kOptional,
                                "Log write latency. Omitted if the node has not written in the last minute.");
  std::vector<LinkView> FIELD(links);

  // Null if this node has no measurement for the peer.
  [[nodiscard]] const LinkView* link_to(const NodeId& peer) const {
    const auto found = std::ranges::find(links, peer, &LinkView::peer);
    return found == links.end() ? nullptr : &*found;
  }
};

}  // namespace patronus::contract
