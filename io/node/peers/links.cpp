#include "io/node/peers/links.h"

#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/belonging/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"

namespace patronus {

PeerLinks::PeerLinks(std::vector<PeerAddress> peers, Ports& ports, Listener& listener,
                     std::optional<Address> name)
    : ports_(ports), listener_(listener) {
  if (name) name_.emplace(std::move(*name));
  for (PeerAddress& peer : peers) add(std::move(peer), Origin::kListed, Instant{});
}

void PeerLinks::add(PeerAddress peer, Origin origin, Instant now) {
  Slot slot;
  slot.peer = std::move(peer);
  slot.origin = origin;
  slot.missed_since = now;
  slot.delay = limits::kRedialDelayMin;
  slot.at = now;
  slots_.emplace(next_slot_++, std::move(slot));
}

void PeerLinks::start(Instant now) {
  for (auto& [index, slot] : slots_) {
    slot.missed_since = now;
    dial(slot, index, now);
  }
  pursue_name(now);
}

PeerLinks::Slot* PeerLinks::slot_of(const PeerAddress& peer) {
  for (auto& [index, slot] : slots_) {
    if (slot.origin == Origin::kNamed) continue;  // DNS may give that address to another node later
    const bool same_place = slot.peer.id.empty() && slot.peer.address == peer.address;
    if (slot.peer.id == peer.id || slot.announced == peer.id || same_place) return &slot;
  }
  return nullptr;
}

void PeerLinks::set_targets(std::vector<PeerAddress> targets, Instant now) {
  drop_obsolete(targets, now);
  // All addresses of a node belong to one slot, so that further ones are tried only if the first one fails.
  std::map<NodeId, Slot*> slot_by_id;
  std::map<const Slot*, std::vector<std::string>> places;
  for (const PeerAddress& target : targets) {
    Slot*& slot = slot_by_id[target.id];
    if (slot == nullptr) slot = slot_of(target);
    if (slot == nullptr) {
      add(target, Origin::kTarget, now);
      slot = &slots_.rbegin()->second;
    }
    if (!places.contains(slot) && slot->origin == Origin::kTarget) slot->peer.address = target.address;
    if (!places.contains(slot)) slot->is_outdated_seed = are_seeds_ && target.address != slot->peer.address;
    std::vector<std::string>& others = places[slot];
    if (target.address != slot->peer.address) others.push_back(target.address);
  }
  for (auto& [index, slot] : slots_) {
    const auto at = places.find(&slot);
    if (at == places.end()) continue;
    const auto chosen = std::ranges::find(at->second, place_of(slot));
    slot.next_place = chosen == at->second.end() ? 0 : static_cast<size_t>(chosen - at->second.begin()) + 1;
    slot.other_addresses = std::move(at->second);
  }
}

void PeerLinks::drop_obsolete(const std::vector<PeerAddress>& targets, Instant now) {
  std::vector<size_t> obsolete;
  for (const auto& [index, slot] : slots_) {
    const bool wanted = slot.origin != Origin::kTarget ||
                        std::any_of(targets.begin(), targets.end(),
                                    [&](const PeerAddress& t) { return t.id == slot.peer.id; });
    if (!wanted) obsolete.push_back(index);
  }
  for (const size_t index : obsolete) {
    if (slots_.at(index).conn != 0) drop(slots_.at(index).conn, LinkEnd::kTimeout, now);
    slots_.erase(index);
  }
}

bool PeerLinks::is_linked(const NodeId& id, const Slot* but) const {
  return std::any_of(slots_.begin(), slots_.end(),
                     [&](const auto& other) { return &other.second != but && other.second.announced == id; });
}

// Linked, or hello was sent and not answered yet.
bool PeerLinks::is_met(const NodeId& id, const Slot& but) const {
  return std::any_of(slots_.begin(), slots_.end(), [&](const auto& one) {
    return &one.second != &but && (one.second.announced == id || one.second.greeted == id);
  });
}

// Linked, or about to be. Without certificates any dial that may lead to the node counts. With them it
// doesn't, so that a dial that hangs can't delay one that would succeed.
bool PeerLinks::is_sought(const NodeId& id, const Slot& but) const {
  if (is_met(id, but)) return true;
  if (proves_) return false;
  return std::any_of(slots_.begin(), slots_.end(), [&](const auto& one) {
    const Slot& other = one.second;
    const bool may_lead_there = other.peer.id == id || (other.peer.id.empty() && other.seen == id);
    return &other != &but && other.state == State::kDialling && may_lead_there;
  });
}

// True if the address need not be dialled, since the node there is linked by another address and a second
// link would end the first. With certificates the address is still checked from time to time: the node is
// then identified before anything is sent.
bool PeerLinks::rests(const Slot& slot, Instant now) const {
  if (!slot.lost.empty()) return false;
  if (slot.origin == Origin::kTarget) return is_sought(slot.peer.id, slot);
  if (!slot.peer.id.empty() || slot.seen.empty()) return false;
  return (!proves_ || now < slot.look_again) && is_sought(slot.seen, slot);
}

// The address leads to a node that is already linked by another address.
void PeerLinks::rest(Slot& slot, const NodeId& met, Instant now) {
  const std::string complaint = "two addresses point to node " + met;
  if (slot.origin == Origin::kListed && slot.refused_it.admit(complaint, now))
    ports_.log({NoticeKind::kFaultyPeer, complaint});
  slot.seen = met;
  slot.missed_since = now;
  slot.look_again = now + limits::kNameRest;
  slot.is_self = false;
  slot.lost.clear();  // the node was met, so its process has not ended
  slot.delay = limits::kRedialDelayMax;
  drop(slot.conn, LinkEnd::kProtocol, now);
}

void PeerLinks::dial(Slot& slot, size_t index, Instant now) {
  slot.conn = listener_.new_conn(ListenPort::kPeer);
  slot.state = State::kDialling;
  slot.at = now + limits::kDialTimeout;
  streams_.emplace(
      slot.conn,
      Stream{peer::Session(peer::Side::kDialler, listener_.own_identity(), slot.peer.id, now), index});
  slot.progress.clear();
  ports_.dial(slot.conn, place_of(slot), slot.attempts);
}

bool PeerLinks::accept(ConnId conn, Instant now, const std::string& from) {
  if (BUGGIFY(kPeersFull)) return false;
  if (streams_.size() >= limits::kPeerConnectionsMax) {
    // A hello normally takes milliseconds, so close the oldest stream that hasn't sent one. If all have,
    // close the oldest whose process wasn't reached.
    auto silent = std::find_if(streams_.begin(), streams_.end(), [](const auto& one) {
      return one.second.slot == kAccepted && !one.second.session.established();
    });
    if (silent == streams_.end()) {
      silent = std::find_if(streams_.begin(), streams_.end(), [](const auto& one) {
        return one.second.slot == kAccepted && !one.second.is_verified;
      });
    }
    if (silent == streams_.end()) return false;
    drop(silent->first, LinkEnd::kTimeout, now);
  }
  streams_.emplace(conn, Stream{peer::Session(peer::Side::kAcceptor, listener_.own_identity(), NodeId{}, now),
                                kAccepted, false, false, from});
  return true;
}

void PeerLinks::dialled(ConnId conn, Instant now) {
  const auto at = streams_.find(conn);
  if (at == streams_.end() || at->second.slot == kAccepted) return;
  Slot& slot = slots_.at(at->second.slot);
  std::optional<NodeId> proven = ports_.proven_identity(conn);
  if (proven) proves_ = true;
  if (proven == kAnyReplica) proven.reset();
  if (proven && is_met(*proven, slot)) {
    rest(slot, *proven, now);
    return;
  }
  slot.greeted = proven.value_or(NodeId{});
  slot.at = now + limits::kHandshakeTimeout;
  write_out(conn, at->second);
}

void PeerLinks::received(ConnId conn, std::string_view bytes, Instant now) {
  const auto at = streams_.find(conn);
  if (at == streams_.end()) return;
  peer::Session& session = at->second.session;
  const size_t slot = at->second.slot;
  session.feed(bytes);
  const bool was_identified = at->second.identified;
  const std::string failure = failure_of(conn, at->second);
  if (session.established() && failure.empty()) {
    if (!was_identified && refuse_if_revoked(conn, now)) return;
    if (slot != kAccepted) {
      if (slots_.at(slot).state == State::kDialling && !announce(slots_.at(slot), session, now)) return;
    } else if (!at->second.visits && !welcome(conn, now)) {
      return;
    } else if (at->second.is_verified) {
      deliver(at->second);
    } else {
      hold(conn, bytes.size());
    }
  }
  if (!failure.empty()) {
    if (slot != kAccepted && session.successor() && proves(conn, *session.successor()) &&
        !session.successor()->is_replica)
      listener_.on_successor(*session.successor());
    // If the session refuses the other end, it may have an answer that explains why.
    if (!session.failure().empty() && session.output_bytes() > 0) write_out(conn, at->second);
    refuse(conn, at->second, failure, now);
  } else if (session.said_goodbye() && slot != kAccepted) {
    drop(conn, LinkEnd::kGoodbye, now);
  } else if (session.output_bytes() > 0) {
    write_out(conn, at->second);
  }
}

// Logs why the stream is refused, and closes it. A DNS name normally includes this node's own address, so
// that is not logged.
void PeerLinks::refuse(ConnId conn, const Stream& stream, const std::string& failure, Instant now) {
  const bool met_itself = stream.session.met_itself();
  if (stream.slot == kAccepted) {
    const std::string complaint =
        "a connecting node " + (stream.from.empty() ? "" : "at " + stream.from + " ") + failure;
    const bool has_voters_id = stream.session.established() && stream.session.peer().is_replica &&
                               listener_.is_members_id(stream.session.peer().id);
    if (stream.session.met_namesake() || has_voters_id) note_namesake(nullptr, complaint, now);
    if (!met_itself && unknown_nodes_.admit(complaint, now)) ports_.log({NoticeKind::kFaultyPeer, complaint});
  } else {
    Slot& slot = slots_.at(stream.slot);
    const std::string complaint = "the node at " + slot.peer.address + " " + failure;
    const bool is_expected = met_itself && slot.origin == Origin::kNamed;
    if (!is_expected && slot.refused_it.admit(complaint, now))
      ports_.log({NoticeKind::kFaultyPeer, complaint});
    slot.is_self = met_itself;
    slot.delay = met_itself ? limits::kNameRest : limits::kRedialDelayMax;
    const std::optional<peer::Refusal> refusal = stream.session.refusal();
    if (stream.session.met_namesake()) note_namesake(&slot, complaint, now);
    if (refusal && refusal != peer::Refusal::kRevoked) note_namesake(nullptr, complaint, now);
    if (refusal) listener_.on_refused(*refusal, complaint);
  }
  drop(conn, LinkEnd::kProtocol, now);
}

bool PeerLinks::proves(ConnId conn, const PeerIdentity& said) const {
  const std::optional<NodeId> proven = ports_.proven_identity(conn);
  return !proven || *proven == said.id || (*proven == kAnyReplica && said.is_replica);
}

// Why the stream must be closed; empty if it is fine. A node's id must match its certificate, or any node
// could pretend to be another.
std::string PeerLinks::failure_of(ConnId conn, Stream& stream) const {
  if (!stream.session.established() || stream.identified) return stream.session.failure();
  const PeerIdentity& said = stream.session.peer();
  if (!proves(conn, said)) {
    const NodeId proven = *ports_.proven_identity(conn);
    return proven == kAnyReplica
               ? "presented a read replica certificate but claims to be voter " + said.id
               : "presented the certificate of node " + proven + " but claims to be " + said.id;
  }
  if (said.is_replica && listener_.is_members_id(said.id))
    return "is a read replica with the same ID as voter " + said.id + "; give it a unique PATRONUS_NODE_ID";
  if (said.is_replica && !listener_.admits_any_node() && ports_.proven_identity(conn) == said.id)
    return "is a read replica with a voter certificate; with PATRONUS_AUTO_JOIN=off, it needs a replica "
           "certificate";
  stream.identified = true;
  return "";
}

// Returns false if the stream was dropped: the node is already linked, or must be dialled again.
bool PeerLinks::announce(Slot& slot, const peer::Session& session, Instant now) {
  if (is_linked(session.peer().id, &slot)) {
    rest(slot, session.peer().id, now);
    return false;
  }
  slot.state = State::kOpen;
  slot.at = Instant::never();
  slot.delay = limits::kRedialDelayMin;
  slot.announced = session.peer().id;
  slot.reached = process_of(session.peer());
  note_reached(slot);
  slot.seen = slot.announced;
  slot.is_self = false;
  slot.lost.clear();
  stop_probing(slot.announced, now);
  listener_.on_link_up(session.peer());
  const ConnId link = slot.conn;
  for (const ConnId caller : callers_named(slot.announced)) {
    if (owns(caller)) verify(caller, now);
  }
  return owns(link);
}

void PeerLinks::ended(ConnId conn, LinkEnd how, Instant now) {
  const auto at = streams_.find(conn);
  if (at == streams_.end()) return;
  if (at->second.session.said_goodbye()) how = LinkEnd::kGoodbye;
  drop(conn, how, now);
}

void PeerLinks::drop(ConnId conn, LinkEnd how, Instant now) {
  const auto at = streams_.find(conn);
  if (at == streams_.end()) return;
  const size_t index = at->second.slot;
  const bool visited = at->second.visits;
  const NodeId from = visited ? at->second.session.peer().id : NodeId{};
  streams_.erase(at);
  ports_.close(conn);
  if (index == kAccepted) {
    report_gone(from);
    if (visited) report_left(conn, from);
    return;
  }
  Slot& slot = slots_.at(index);
  slot.state = State::kIdle;
  slot.conn = 0;
  slot.greeted.clear();
  slot.at = now + slot.delay;
  slot.delay =
      MUTANT(kDialSeldom) ? slot.delay * 2 : std::min<Duration>(slot.delay * 2, limits::kRedialDelayMax);
  const NodeId lost = std::exchange(slot.announced, NodeId{});
  slot.was_tried = true;
  if (lost.empty()) {
    slot.reached.reset();
    ++slot.attempts;
    complain_unreached(slot, how, now);
    // Don't try the node's other addresses at first: the node may only be starting or cut off, and traffic
    // must not take a route that the operator didn't configure.
    const bool may_have_moved = now - slot.missed_since >= limits::kOtherAddressPatience;
    const size_t places = may_have_moved ? slot.other_addresses.size() + 1 : 2;
    if ((may_have_moved || slot.is_outdated_seed) && (slot.lost.empty() || slot.refused))
      slot.next_place = (slot.next_place + 1) % places;
    probe_ended(slot, how, now);
    return;
  }
  slot.missed_since = now;
  begin_probing(slot, lost, how, now);
  listener_.on_link_lost(lost, how);
}

// The node was reached by one address, so it isn't lost at another. Dialling that one too would make the
// other end close this stream; this node would then redial this address, and so on without pause.
void PeerLinks::stop_probing(const NodeId& met, Instant now) {
  std::vector<ConnId> under_way;
  for (auto& [index, slot] : slots_) {
    if (slot.lost != met) continue;
    slot.lost.clear();
    if (slot.state == State::kIdle) slot.at = now + slot.delay;
    if (slot.state == State::kDialling) under_way.push_back(slot.conn);
  }
  for (const ConnId conn : under_way) drop(conn, LinkEnd::kTimeout, now);
}

void PeerLinks::begin_probing(Slot& slot, const NodeId& lost, LinkEnd how, Instant now) {
  const bool process_may_have_ended =
      how == LinkEnd::kGoodbye || how == LinkEnd::kEndOfFile || how == LinkEnd::kReset;
  if (!process_may_have_ended) return;
  slot.lost = lost;
  slot.on_purpose = how == LinkEnd::kGoodbye;
  slot.refused = false;
  slot.probes = 0;
  slot.at = now;
}

// A process that dies closes its sockets one after the other. So the listener may still accept the first
// probe and break it at once; the next probe then gives the answer.
void PeerLinks::probe_ended(Slot& slot, LinkEnd how, Instant now) {
  if (slot.lost.empty() || slot.refused) return;
  if (how == LinkEnd::kRefused) {
    slot.refused = true;
    report_gone(slot.lost);
  } else if (how != LinkEnd::kTimeout && ++slot.probes < limits::kProbesMax) {
    slot.at = now + slot.probes * limits::kProbeInterval;
  } else {
    slot.lost.clear();
  }
}

// A peer whose own stream to this node is still open has not ended, even if it can't be dialled.
void PeerLinks::report_gone(NodeId peer) {
  if (peer.empty()) return;
  const bool speaks = std::any_of(streams_.begin(), streams_.end(), [&](const auto& other) {
    const Stream& stream = other.second;
    return stream.is_verified && stream.session.peer().id == peer;
  });
  if (speaks) return;
  for (auto& [index, slot] : slots_) {
    if (slot.lost != peer || !slot.refused) continue;
    slot.lost.clear();
    listener_.on_peer_gone(peer, slot.on_purpose);
    return;
  }
}

void PeerLinks::wake(Instant now) {
  pursue_name(now);
  for (auto& [index, slot] : slots_) {
    if (slot.at > now) continue;
    if (slot.state == State::kDialling) {
      drop(slot.conn, LinkEnd::kTimeout, now);
    } else if (slot.state == State::kIdle && rests(slot, now)) {
      slot.at = now + limits::kRedialDelayMax;
      slot.missed_since = now;
    } else if (slot.state == State::kIdle) {
      dial(slot, index, now);
    }
  }
  std::vector<ConnId> silent;
  for (const auto& [conn, stream] : streams_) {
    if (stream.slot == kAccepted && stream.session.deadline() <= now) silent.push_back(conn);
  }
  for (const ConnId conn : silent) drop(conn, LinkEnd::kTimeout, now);
}

Instant PeerLinks::deadline() const {
  Instant first = name_ ? name_->deadline() : Instant::never();
  for (const auto& [index, slot] : slots_) first = std::min(first, slot.at);
  for (const auto& [conn, stream] : streams_) {
    if (stream.slot == kAccepted) first = std::min(first, stream.session.deadline());
  }
  return first;
}

}  // namespace patronus
