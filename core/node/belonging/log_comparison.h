// Finds members whose log contradicts this node's. That happens only if a majority has forgotten committed
// entries, because its disks were rolled back or copied.
//
// Each leader begins its term with an entry that names it and the time. Logs that have the same such entries
// are equal, and the state keeps the latest of them when the log is compacted. So members send each other
// these entries (LogReport): on a new link, as a new leader, and from time to time. A report goes before the
// other messages of its step, so a node has compared a leader's log before it takes anything from it.
#pragma once

#include <map>
#include <optional>

#include "core/node/context.h"
#include "core/node/requests.h"

namespace patronus {

// The first index at which two logs can't both be right; nullopt if there is none. `term` and `other_term`
// are the terms of the two nodes when they made their reports.
[[nodiscard]] std::optional<Index> first_contradiction(const LogReport& own, Term term,
                                                       const LogReport& other, Term other_term);

class LogComparison : public Duty {
 public:
  LogComparison(NodeContext& node, Requests& requests) : Duty(node), requests_(requests) {}

  void report_soon() { next_report_ = Instant{}; }
  void linked(const PeerIdentity& peer);
  void on_report(Now now, const PeerMessage& event, const LogReport& report, Effects& out);
  // True if the sender's log contradicts this node's, so that the message must be ignored.
  [[nodiscard]] bool ignores(Now now, const PeerMessage& event, Effects& out);
  // This duty needs no deadline: heartbeats or the election timer wake a node that has peers.
  void step(Now now, Effects& out);

 private:
  struct Committed {
    Incarnation incarnation;
    Index index;
    Term term;
  };

  [[nodiscard]] LogReport own_report() const;
  [[nodiscard]] bool lacks_committed() const;
  void note(Now now, const NodeId& id, const Contradiction& found, Effects& out);
  void record(Now now, Effects& out);

  Requests& requests_;
  std::map<NodeId, Committed> committed_;  // the last entry that each linked node knows to be committed
  Instant next_report_;
  Term reported_as_leader_;
};

}  // namespace patronus
