// Verifies incoming peer connections ("callers"). The real node is the process that answers at the node's
// address. So a caller's messages are held until this node's outgoing link reaches the same process. A clone
// of a machine, which runs at another address, thus has no effect.
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/node/peers/limits.h"
#include "io/node/peers/links.h"

namespace patronus {
namespace {

// Copies of a machine have the same settings, so the configured address may not tell them apart.
std::string address_of_caller(const PeerIdentity& caller, const std::string& ip) {
  return caller.api_address + (ip.empty() ? "" : " on " + ip);
}

}  // namespace

std::vector<ConnId> PeerLinks::callers_named(const NodeId& id) const {
  std::vector<ConnId> found;
  for (const auto& [conn, stream] : streams_) {
    if (stream.visits && stream.session.peer().id == id) found.push_back(conn);
  }
  return found;
}

// Returns false if the stream was closed.
bool PeerLinks::welcome(ConnId conn, Instant now) {
  Stream& stream = streams_.at(conn);
  const PeerIdentity& caller = stream.session.peer();
  const Slot* link = open_slot(caller.id);
  const auto known = duplicates_.find(process_of(caller));
  if (link != nullptr && known != duplicates_.end() && known->second == link->reached) {
    refuse_duplicate(conn, *link, now);
    return false;
  }
  // A process that connects again has abandoned its former stream, even if the end of that hasn't arrived.
  for (const ConnId other : callers_named(caller.id)) {
    if (other < conn && process_of(streams_.at(other).session.peer()) == process_of(caller))
      drop(other, LinkEnd::kReset, now);
  }
  stream.visits = true;
  if (name_ && link == nullptr) name_->hurry();
  dial_namesakes(now);
  for (auto& [index, slot] : slots_) {
    const bool leads_there = slot.peer.id == caller.id || (slot.peer.id.empty() && slot.seen == caller.id);
    if (link == nullptr && leads_there && slot.state == State::kIdle) slot.at = now;
  }
  report_caller(conn);
  verify(conn, now);
  return owns(conn);
}

// Compares the caller with the process that the link leads to. If they differ, the link may be half open, as
// after a power failure, so it is dialled again. Only a process that answers both before and after the caller
// has connected proves that two are running.
void PeerLinks::verify(ConnId conn, Instant now) {
  Stream& stream = streams_.at(conn);
  const NodeId id = stream.session.peer().id;
  const Slot* link = open_slot(id);
  if (MUTANT(kTrustCallers) || (link != nullptr && link->reached == process_of(stream.session.peer()))) {
    stream.is_verified = true;
    deliver(stream);
  } else if (link == nullptr) {
    return;
  } else if (stream.rival == link->reached) {
    refuse_duplicate(conn, *link, now);
  } else if (conn < link->conn) {
    drop(conn, LinkEnd::kReset, now);  // its process has probably ended; if not, it dials again
  } else {
    stream.is_verified = false;
    stream.rival = link->reached;
    // If the link leads to a further address and the caller is at the first one, the caller is the original.
    for (auto& [index, slot] : slots_) {
      if (&slot == link && slot.peer.address == stream.session.peer().peer_address) slot.next_place = 0;
    }
    redial(id, now);
  }
}

// Lets a caller's messages wait for the link. The core may dial an unknown caller only because it belongs to
// a cluster, so the core must learn if the caller has joined one since its hello.
void PeerLinks::hold(ConnId conn, size_t bytes) {
  Stream& stream = streams_.at(conn);
  if (stream.session.learn_cluster()) report_caller(conn);
  stream.held_bytes += bytes;
  if (stream.held_bytes <= limits::kPeerHeldBytesMax) return;
  stream.session.drop_messages();
  stream.held_bytes = 0;
}

void PeerLinks::deliver(Stream& stream) {
  const PeerIdentity& from = stream.session.peer();
  for (Message& message : stream.session.take_messages()) listener_.on_peer_message(from, std::move(message));
  for (const std::string& relayed : stream.session.take_relayed()) listener_.on_relayed(from, relayed);
}

void PeerLinks::refuse_duplicate(ConnId conn, const Slot& link, Instant now) {
  Stream& stream = streams_.at(conn);
  const PeerIdentity& caller = stream.session.peer();
  const PeerIdentity& linked = streams_.at(link.conn).session.peer();
  if (duplicates_.size() >= limits::kPeerConnectionsMax) duplicates_.clear();
  duplicates_[process_of(caller)] = process_of(linked);
  const bool is_copy = caller.incarnation == linked.incarnation;
  const std::string text =
      "node " + caller.id + " is running twice, at " + linked.api_address + " and" +
      (is_copy ? ", from a copy of its data directory," : "") + " at " +
      address_of_caller(caller, stream.from) +
      (is_copy
           ? "; stop the copy, or turn it into a separate cluster with patronusctl node fork --data-dir DIR"
           : "; give each node a unique PATRONUS_NODE_ID");
  note_namesake(nullptr, text, now);
  stream.session.refuse(is_copy ? peer::Refusal::kCopy : peer::Refusal::kSameId, text);
  write_out(conn, stream);
  refuse(conn, stream, "was rejected: " + text, now);
}

// Returns true if the stream was closed.
bool PeerLinks::refuse_if_revoked(ConnId conn, Instant now) {
  Stream& stream = streams_.at(conn);
  const std::string key = ports_.proven_key(conn);
  const NodeId& id = stream.session.peer().id;
  if (!listener_.is_revoked(id, key)) return false;
  const std::string text =
      "node " + id +
      " was removed from the cluster; to rejoin, its machine needs an empty data directory, and " +
      (key.empty() ? "an administrator must run " : "either a certificate with a new key or ") +
      "patronusctl node remove " + id + " --allow-rejoin";
  if (stream.slot == kAccepted) {
    stream.session.refuse(peer::Refusal::kRevoked, text);
    write_out(conn, stream);
  }
  refuse(conn, stream, "was rejected: " + text, now);
  return true;
}

void PeerLinks::refuse_revoked(Instant now) {
  std::vector<ConnId> open;
  for (const auto& [conn, stream] : streams_) {
    if (stream.identified) open.push_back(conn);
  }
  for (const ConnId conn : open) {
    if (owns(conn)) (void)refuse_if_revoked(conn, now);
  }
}

// Only the latest caller counts: the hello of a process that has ended can arrive after its successor's.
void PeerLinks::report_caller(ConnId conn) {
  const PeerIdentity& caller = streams_.at(conn).session.peer();
  if (callers_named(caller.id).back() == conn) listener_.on_joining_node(caller);
}

// For each node id, the listener knows only the latest caller. If that caller disconnects, report the
// previous caller again.
void PeerLinks::report_left(ConnId conn, const NodeId& id) {
  const std::vector<ConnId> others = callers_named(id);
  if (others.empty()) {
    listener_.on_joining_node_left(id);
  } else if (others.back() < conn) {
    listener_.on_joining_node(streams_.at(others.back()).session.peer());
  }
}

}  // namespace patronus
