// Reports problems with links to other nodes: nodes that are not reached, nodes with the same id, and
// addresses that lead to the same node.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "io/node/peers/links.h"

namespace patronus {
namespace {

const char* text_of(LinkEnd how) {
  switch (how) {
    case LinkEnd::kRefused:
      return "connection refused";
    case LinkEnd::kTimeout:
      return "no response";
    default:
      return "connection closed before the node responded";
  }
}

}  // namespace

const std::string& PeerLinks::place_of(const Slot& slot) {
  const bool is_other = slot.next_place > 0 && slot.next_place <= slot.other_addresses.size();
  return is_other ? slot.other_addresses[slot.next_place - 1] : slot.peer.address;
}

void PeerLinks::dial_progress(ConnId conn, const std::string& text) {
  const auto at = streams_.find(conn);
  if (at != streams_.end() && at->second.slot != kAccepted) slots_.at(at->second.slot).progress = text;
}

// Short failures are not logged: the node may be starting. Failures at addresses behind a DNS name aren't
// either, since there need not be a node.
void PeerLinks::complain_unreached(Slot& slot, LinkEnd how, Instant now) {
  const bool is_refused_here = how == LinkEnd::kProtocol;  // logged by refuse()
  const bool is_reached_otherwise = (!slot.peer.id.empty() && is_linked(slot.peer.id, &slot)) ||
                                    (!slot.seen.empty() && is_linked(slot.seen, &slot));
  if (slot.origin == Origin::kNamed || is_refused_here || is_reached_otherwise || slot.is_self ||
      now - slot.missed_since < limits::kUnreachedPatience)
    return;
  const std::string who = slot.peer.id.empty() ? "the node" : "node " + slot.peer.id;
  const std::string text = who + " at " + place_of(slot) +
                           " is unreachable: " + (slot.progress.empty() ? text_of(how) : slot.progress);
  if (slot.unreached.admit(text, now)) ports_.log({NoticeKind::kUnreached, text});
}

void PeerLinks::note_reached(Slot& slot) {
  if (slot.unreached.was_told())
    ports_.log({NoticeKind::kReached, "node " + slot.announced + " is now reachable"});
  slot.unreached.settle();
  slot.refused_it.settle();
  slot.namesakes = 0;
}

// Two machines with the same id refuse each other until an operator changes one, so the retries get rarer.
void PeerLinks::note_namesake(Slot* slot, const std::string& complaint, Instant now) {
  namesake_ = complaint;
  namesake_at_ = now;
  if (slot == nullptr) return;
  slot->delay = std::min<Duration>(limits::kRedialDelayMax * (int64_t{1} << std::min(slot->namesakes, 10U)),
                                   limits::kNamesakeDelayMax);
  ++slot->namesakes;
}

// A node was accepted. It may be the one that had this node's id and has a new one now, so retry at once.
void PeerLinks::dial_namesakes(Instant now) {
  for (auto& [index, slot] : slots_) {
    if (std::exchange(slot.namesakes, 0) > 0 && slot.state == State::kIdle) slot.at = now;
  }
}

std::string PeerLinks::namesake(Instant now) const {
  return !namesake_.empty() && now - namesake_at_ < 2 * limits::kNamesakeDelayMax ? namesake_ : std::string();
}

bool PeerLinks::lists_itself() const {
  return std::any_of(slots_.begin(), slots_.end(), [](const auto& one) {
    return one.second.origin == Origin::kListed && one.second.is_self;
  });
}

// Which listed addresses lead to the same node. They are not merged: if one is a mistake, the cluster would
// be bootstrapped without the right node.
std::string PeerLinks::listed_twice() const {
  const std::string* itself = nullptr;
  for (const auto& [index, slot] : slots_) {
    if (slot.origin != Origin::kListed || !slot.peer.id.empty() || slot.state == State::kOpen) continue;
    const std::string* other = nullptr;
    std::string who;
    if (slot.is_self) {
      who = "this node";
      other = std::exchange(itself, &slot.peer.address);
    } else if (slot.announced.empty() && !slot.seen.empty()) {
      const auto linked = std::find_if(slots_.begin(), slots_.end(), [&](const auto& one) {
        return one.second.origin == Origin::kListed && one.second.announced == slot.seen;
      });
      who = "node " + slot.seen;
      if (linked != slots_.end()) other = &linked->second.peer.address;
    }
    if (other != nullptr)
      return "PATRONUS_PEERS lists " + who + " twice, as " + *other + " and as " + slot.peer.address +
             "; list each node once";
  }
  return "";
}

}  // namespace patronus
