#include "core/raft/invariants.h"

#include "core/base/assert.h"
#include "core/base/mutant.h"
#include "core/raft/raft.h"

namespace patronus {

void Invariants::check(const Raft& raft) {
  check_now(raft);
  if (any_) check_successor(raft);
  any_ = true;
  seen_.term = raft.hard_.term;
  if (seen_.voted_for != raft.hard_.voted_for) seen_.voted_for = raft.hard_.voted_for;
  seen_.cluster_id = raft.hard_.cluster_id;
  seen_.commit = raft.commit_;
  seen_.applied = raft.applied_;
  seen_.last = raft.log_.last_index();
  seen_.leader = raft.is_leader();
}

void Invariants::check_now(const Raft& raft) const {
  PATRONUS_ASSERT(raft.commit_ <= raft.log_.last_index(), "what is committed is in the log");
  PATRONUS_ASSERT(raft.log_.durable() <= raft.log_.last_index(), "what is durable is in the log");
  PATRONUS_ASSERT(raft.log_.base_index() <= raft.applied_, "only applied entries are compacted");
  PATRONUS_ASSERT(raft.applied_ <= raft.commit_, "only what is committed is applied");
  PATRONUS_ASSERT(
      raft.applied_ <= raft.log_.durable() || MUTANT(kApplyUndurable) || MUTANT(kCheckpointUndurable),
      "only what is on disk here is applied here");
  PATRONUS_ASSERT(raft.log_.last_term() <= raft.hard_.term, "no entry has a later term than this node");
  PATRONUS_ASSERT(raft.log_.empty() || raft.hard_.cluster_id, "a node with a log belongs to a cluster");
  const Index configuration_at = raft.log_.configuration_index();
  PATRONUS_ASSERT(configuration_at <= raft.log_.base_index() ||
                      (configuration_at <= raft.log_.last_index() &&
                       raft.log_.at(configuration_at).kind == EntryKind::kConfiguration),
                  "the configuration in force is an entry of the log, or was before it was compacted");
  PATRONUS_ASSERT(raft.writes_.hard <= raft.writes_.last,
                  "messages wait only for writes that were requested");
  if (const auto* candidate = std::get_if<Candidate>(&raft.role_)) {
    PATRONUS_ASSERT(raft.may_campaign(), "only nodes that may be elected start elections");
    PATRONUS_ASSERT(!candidate->pre_vote || candidate->granted.contains(raft.self_),
                    "a node that asks for pre-votes agrees itself");
    PATRONUS_ASSERT(candidate->pre_vote || raft.hard_.voted_for == raft.self_,
                    "a candidate votes for itself");
  }
  if (const auto* leader = std::get_if<Leader>(&raft.role_)) {
    PATRONUS_ASSERT(raft.hard_.voted_for == raft.self_, "a leader voted for itself");
    // Both are in the order of their ids.
    auto next = leader->peers.begin();
    for (const Member& member : raft.log_.configuration().members) {
      if (member.id == raft.self_) continue;
      while (next != leader->peers.end() && next->first != member.id) ++next;
      PATRONUS_ASSERT(next != leader->peers.end(), "a leader replicates to every member");
      ++next;
    }
    PATRONUS_ASSERT(leader->first_index <= raft.log_.last_index(), "a leader begins its term with an entry");
    for (const auto& [id, peer] : leader->peers) {
      const Progress& progress = peer.progress;
      PATRONUS_ASSERT(progress.match() <= raft.log_.last_index(), "a member matches only entries that exist");
      PATRONUS_ASSERT(progress.next() > progress.match(), "entries that match are not sent again");
      PATRONUS_ASSERT(progress.next() <= raft.log_.last_index().next(), "only entries that exist are sent");
    }
  }
}

void Invariants::check_successor(const Raft& raft) const {
  PATRONUS_ASSERT(raft.hard_.term >= seen_.term, "terms never go back");
  PATRONUS_ASSERT(raft.commit_ >= seen_.commit, "what was committed stays committed");
  PATRONUS_ASSERT(raft.applied_ >= seen_.applied, "what was applied stays applied");
  PATRONUS_ASSERT(!seen_.cluster_id || raft.hard_.cluster_id == seen_.cluster_id,
                  "a node never changes its cluster");
  if (raft.hard_.term == seen_.term) {
    PATRONUS_ASSERT(seen_.voted_for.empty() || raft.hard_.voted_for == seen_.voted_for ||
                        MUTANT(kVoteTwice) || MUTANT(kForgetVoteOnStepDown),
                    "a node votes once in a term");
    PATRONUS_ASSERT(!seen_.leader || !raft.is_leader() || raft.log_.last_index() >= seen_.last,
                    "a leader only appends");
    PATRONUS_ASSERT(
        seen_.leader || !raft.is_leader() || seen_.voted_for == raft.self_ || seen_.voted_for.empty(),
        "a node that voted for another one doesn't lead in that term");
  }
}

}  // namespace patronus
