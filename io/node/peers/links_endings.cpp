// Links that this node ends by itself: to reach a node's new process, or because it stops.
#include <algorithm>

#include "io/node/peers/links.h"

namespace patronus {

void PeerLinks::redial(const NodeId& peer, Instant now) {
  std::vector<ConnId> old;
  for (auto& [index, slot] : slots_) {
    // Close current dials too: they may bring an answer from before this call. An address without an id may
    // lead to that peer, unless its certificate shows another node or it is being probed for another one.
    const bool may_lead_there = slot.peer.id.empty() && (slot.greeted.empty() || slot.greeted == peer) &&
                                (slot.lost.empty() || slot.lost == peer);
    const bool is_dialled = slot.state == State::kDialling && (slot.peer.id == peer || may_lead_there);
    const bool is_linked_here = slot.state == State::kOpen && slot.announced == peer;
    if (is_dialled || is_linked_here) old.push_back(slot.conn);
  }
  for (const ConnId conn : old) {
    const auto at = streams_.find(conn);
    if (at == streams_.end()) continue;
    const size_t index = at->second.slot;
    drop(conn, LinkEnd::kTimeout, now);
    if (const auto slot = slots_.find(index); slot != slots_.end()) slot->second.at = now;
  }
}

void PeerLinks::say_goodbye() {
  for (auto& [conn, stream] : streams_) {
    stream.session.goodbye();
    write_out(conn, stream);
  }
}

}  // namespace patronus
