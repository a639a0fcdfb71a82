// What must hold for a node's consensus after every step, by itself and compared with the previous step. This
// is a separate class so that the protocol is readable without it (like LogCabin's RaftConsensusInvariants).
#pragma once

#include "core/base/types.h"
#include "core/raft/entry.h"

namespace patronus {

class Raft;

class Invariants {
 public:
  // Asserts that the state is valid, and that it may follow the state of the previous call.
  void check(const Raft& raft);

 private:
  void check_now(const Raft& raft) const;
  void check_successor(const Raft& raft) const;

  struct Seen {
    Term term;
    NodeId voted_for;
    ClusterId cluster_id;
    Index commit;
    Index applied;
    Index last;
    bool leader = false;
  };
  bool any_ = false;
  Seen seen_;
};

}  // namespace patronus
