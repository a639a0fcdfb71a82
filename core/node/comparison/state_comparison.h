// Members compare the hashes of their states, so that a wrong apply() or a changed checkpoint is noticed.
//
// This needs no log entry. Each node saves its hash at the first entry of every interval of lease time, which
// is the same entry on all nodes. It reports these hashes, and also its current hash so that an idle cluster
// is checked too.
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

// Whether a node whose state differs from the majority's is rebuilt automatically, or why not.
enum class Healing : uint8_t {
  kRebuilds,
  kWaits,           // until all members are present, and no other one is being rebuilt, added or removed
  kMixedPrograms,   // not rebuilt: members run different releases, so the minority may be right
  kDisputedBefore,  // not rebuilt: after a tie, the majority may have formed by copying a snapshot
  kAgain            // not rebuilt: the node has diverged before, so a rebuild would hardly help
};

class StateComparison : public Duty {
 public:
  StateComparison(NodeContext& node, Requests& requests) : Duty(node), requests_(requests) {}

  // Call this after each applied entry, with the stamp of the previous entry.
  void applied(const Stamp& before);
  void report_soon() { next_report_ = Instant{}; }
  void on_report(Now now, const PeerMessage& event, StateReport&& report, Effects& out);
  // This duty needs no deadline: a leader's heartbeats wake the node, and without a leader nothing is
  // compared.
  void step(Now now, Effects& out);

  [[nodiscard]] HashBook::Standing standing(const NodeId& id) const { return book_.standing(id); }
  // True if the state of any member seems to differ.
  [[nodiscard]] bool has_doubts() const { return !differs_since_.empty() || undecided_since_.has_value(); }
  [[nodiscard]] Healing healing(const NodeId& id) const;
  // The members whose states differ from this node's while no hash has a majority.
  [[nodiscard]] std::vector<NodeId> disputed_by() const {
    return is_disputed_ ? undecided() : std::vector<NodeId>();
  }
  // A message for operators about this node's divergence; empty if none is known.
  [[nodiscard]] std::string complaint() const;

 private:
  [[nodiscard]] std::vector<StateHash> own_hashes() const;
  // The members whose hash differs from ours, where no majority shows which side is wrong.
  [[nodiscard]] std::vector<NodeId> undecided() const;
  [[nodiscard]] bool awaits_voter(Now now, Index disputed) const;
  void judge(Now now, Effects& out);
  void record_and_heal(Now now, Effects& out);
  void record_once(Now now, const Divergence& divergence, Effects& out);
  // True if all members are reachable, and none is being added, removed or rebuilt.
  [[nodiscard]] bool is_settled() const;
  [[nodiscard]] bool can_record(const Divergence& divergence) const;

  Requests& requests_;
  HashBook book_;
  std::deque<StateHash> agreed_;             // our hashes at the start of the latest intervals
  std::map<NodeId, Instant> differs_since_;  // since when each node differs from the majority
  std::optional<Instant> undecided_since_;
  bool is_disputed_ = false;
  bool logged_dispute_ = false;
  Instant next_report_;
  Instant next_proposal_;
};

}  // namespace patronus
