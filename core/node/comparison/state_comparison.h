// Members compare the hashes of their states, so that a wrong apply() or a changed checkpoint is noticed.
//
// The log needs no entry for it. Each node keeps its hash at the first entry of every interval of lease time,
// which is the same entry on all nodes. It reports those, and its present hash for a cluster that is idle.
//
// A node that differs from the majority is unready, and doesn't lead. It still votes and stores entries: its
// log is not in doubt.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/node/comparison/hash_book.h"
#include "core/node/context.h"
#include "core/node/requests.h"
#include "core/state/members/divergences.h"

namespace patronus {

// What becomes of a node whose state differs from the majority's.
enum class Healing : uint8_t {
  kRebuilds,
  kWaits,           // until all members are present, and no other one is being rebuilt, added or removed
  kMixedPrograms,   // not by itself: the minority may be right
  kDisputedBefore,  // not by itself: the majority may have come from a snapshot of the other side
  kAgain            // not by itself: it has differed before, so a rebuild would hardly help
};

class StateComparison : public Duty {
 public:
  StateComparison(NodeContext& node, Requests& requests) : Duty(node), requests_(requests) {}

  // Call it after each entry, with the stamp of the one before.
  void applied(const Stamp& before);
  void report_soon() { next_report_ = Instant{}; }
  void on_report(Now now, const PeerMessage& event, StateReport&& report, Effects& out);
  // It has no deadline: with a leader there are heartbeats, and without one nothing is compared.
  void step(Now now, Effects& out);

  [[nodiscard]] HashBook::Standing standing(const NodeId& id) const { return book_.standing(id); }
  // True if the state of any member seems to differ.
  [[nodiscard]] bool has_doubts() const { return !differs_since_.empty() || undecided_since_.has_value(); }
  [[nodiscard]] Healing healing(const NodeId& id) const;
  // The members whose states differ from this node's while no hash has a majority.
  [[nodiscard]] std::vector<NodeId> disputed_by() const {
    return is_disputed_ ? undecided() : std::vector<NodeId>();
  }
  // What is wrong with this node's state, for people; empty if nothing is known to be.
  [[nodiscard]] std::string complaint() const;

 private:
  [[nodiscard]] std::vector<StateHash> own_hashes() const;
  [[nodiscard]] std::vector<NodeId> undecided() const;
  [[nodiscard]] bool awaits_voter(Now now, Index disputed) const;
  void judge(Now now, Effects& out);
  void record_and_heal(Now now, Effects& out);
  void record_once(Now now, const Divergence& divergence, Effects& out);
  [[nodiscard]] bool is_settled() const;
  [[nodiscard]] bool can_record(const Divergence& divergence) const;

  Requests& requests_;
  HashBook book_;
  std::deque<StateHash> agreed_;             // at the latest indexes that all nodes keep
  std::map<NodeId, Instant> differs_since_;  // from the majority
  std::optional<Instant> undecided_since_;
  bool is_disputed_ = false;
  bool told_of_dispute_ = false;
  Instant next_report_;
  Instant next_proposal_;
};

}  // namespace patronus
