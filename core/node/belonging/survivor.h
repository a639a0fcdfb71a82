// Lets one of two voters continue after the other one has lost its disk.
//
// While a configuration has two voters and isn't joint, only both together can commit, and a later
// configuration takes effect only after both have it on disk. So if the latest configuration in this node's
// log is such a one, this node has every committed entry, and without it nobody can be elected or commit.
// Then it may remove the other voter by itself: an election must overlap with every majority that can commit,
// and no more (Howard, Malkhi and Spiegelman, "Flexible Paxos", 2016). The entry belongs to a term in which
// this node has voted for itself, so no other node writes entries of that term.
//
// The other voter may also be lost while a third node gets its vote. That joint configuration counts as well
// if this node wrote it as the leader of its current term: nobody can have continued from there without its
// vote.
//
// All this holds only if the other voter doesn't do the same. Therefore its disk must be known to be lost:
// the node has come back with its certificate and an empty disk (core/node/belonging/admission.cpp). One risk
// remains: if this node's disk is lost later and the other disk turns up again, it continues with its old
// data, unless a remaining node knows better.
#pragma once

#include "core/raft/raft.h"

namespace patronus {

// The other voter if there are exactly two and this node is one of them, else null.
[[nodiscard]] const Member* only_other_voter(const Raft& raft);

// Removes the other voter from the configuration without its vote. Call it only if that voter's disk is known
// to be lost and there is no leader.
void continue_without_other_voter(Raft& raft, Now now, RaftOutput& out);

}  // namespace patronus
