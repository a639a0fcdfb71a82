// Elections: pre-votes, votes, timeouts, and the end of a peer's process.
#include <algorithm>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/leader_record.h"
#include "core/raft/quorum.h"
#include "core/raft/raft.h"
#include "core/raft/wall_clocks.h"

namespace patronus {

// True while this node leads, or if it heard its leader within the election timeout, which every correct
// candidate waits.
bool Raft::leader_is_near(Now now) const {
  if (MUTANT(kNoStickiness)) return false;
  if (is_leader()) return true;
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader.empty() || gone_.contains(follower->leader)) return false;
  return now.mono - known_leader_.contact.last() < timeouts().election;
}

void Raft::campaign(Now now, LeaderCause cause, RaftOutput& out) {
  start_vote(now, timer_.uses_pre_votes(), cause, 0, out);
}

void Raft::start_vote(Now now, bool pre_vote, LeaderCause cause, uint32_t attempt, RaftOutput& out,
                      bool for_transfer) {
  // A pre-vote promises nothing, so it counts at once. A vote counts once it is on disk, this node's own too
  // (see persisted()).
  role_ = Candidate{pre_vote, attempt, cause, {}, {}};
  if (pre_vote) {
    std::get<Candidate>(role_).granted.insert(self_);
  } else {
    hard_.term = hard_.term.next();
    hard_.voted_for = self_;
    ++counters_.elections_started;
    persist_hard(out);
  }
  timer_.await_votes(now.mono, cause, attempt);
  for (const Member& member : log_.configuration().members) {
    if (member.id == self_ || !member.votes()) continue;
    if (pre_vote) {
      send(member.id, PreVoteRequest{hard_.term.next(), log_.last_index(), log_.last_term()}, PersistId{},
           out);
    } else {
      send(member.id, VoteRequest{log_.last_index(), log_.last_term(), for_transfer}, PersistId{}, out);
    }
  }
  count_votes(now, out);
}

void Raft::count_votes(Now now, RaftOutput& out) {
  const auto& candidate = std::get<Candidate>(role_);
  const bool won = quorum::has_majority(log_.configuration(),
                                        [&](const Member& m) { return candidate.granted.contains(m.id); });
  if (!won) return;
  if (candidate.pre_vote) {
    start_vote(now, false, candidate.cause, candidate.attempt, out);
  } else {
    become_leader(now, candidate.cause, out);
  }
}

// There are 2^62 terms, and a faulty node must not use them up. One node alone can raise the term by a small
// step, or to what a cluster could have reached by now with a thousand elections per millisecond. So if a
// node was misled that far, the others can still follow it. Beyond that, a majority must have reached the
// term.
bool Raft::can_reach(Now now, const NodeId& from, Term term) {
  const auto is_near = [&](Term reached) { return term.value <= reached.value + limits::kTermStepMax; };
  const auto clock_ms = static_cast<uint64_t>(std::max(now.wall.unix_ms, limits::kTermClockMinMs));
  if (is_near(hard_.term) || term.value <= clock_ms * limits::kTermsPerMs || MUTANT(kLeapTerms)) return true;
  const Configuration& configuration = log_.configuration();
  std::erase_if(far_terms_, [&](const auto& one) { return configuration.find(one.first) == nullptr; });
  if (configuration.find(from) != nullptr) far_terms_[from] = term;
  return is_near(quorum::reached_by_majority<Term>(configuration, [&](const Member& member) {
    const auto at = far_terms_.find(member.id);
    return at == far_terms_.end() ? Term{} : at->second;
  }));
}

void Raft::become_follower(Now now, Term term, const NodeId& leader, RaftOutput& out) {
  PATRONUS_ASSERT(term >= hard_.term, "terms never go back");
  const bool led = is_leader();
  if (led) {
    fail_reads();
    // Time continues from this leader's clock until another leader reports it.
    clock_.set(stamp(now), now.mono);
    // The last report that it received is from before it led, and may call dead nodes healthy (seed 5332).
    known_leader_.report = Blob();
  }
  if (term > hard_.term || MUTANT(kForgetVoteOnStepDown)) {
    hard_.term = term;
    // Only a new term clears the vote.
    hard_.voted_for.clear();
    persist_hard(out);
  }
  // A candidate that learns of a newer term but of no leader keeps its own short deadline. If it waited a
  // whole election timeout, a candidate with a shorter log, which can't win, could delay the election by
  // asking again.
  if (led) {
    timer_.restart(now.mono, draining_);
    known_leader_.lost = now.mono;
  }
  gone_.erase(leader);
  role_ = Follower{leader};
}

void Raft::become_leader(Now now, LeaderCause cause, RaftOutput& out) {
  led_ = hard_.term;
  Leader leader;
  for (const Member& member : log_.configuration().members) {
    if (member.id != self_) leader.peers.emplace(member.id, Peer(log_.last_index().next(), now.mono));
  }
  for (const auto& [peer, offset] : std::get<Candidate>(role_).wall_offsets_ms) {
    const auto at = leader.peers.find(peer);
    if (at != leader.peers.end()) at->second.report.wall_offset_ms = offset;
  }
  // Wall time continued while there was no leader, as far as this node knows.
  // The former leader's heartbeats reported how long it had led, also while nothing was written.
  leader.clock = LeaderClock(MUTANT(kLeaseFromLog) ? log_.last_stamp() : cluster_stamp(now), now.mono,
                             contact_timeout());
  leader.first_index = log_.last_index().next();
  leader.next_tick = now.mono;
  leader.since = now.mono;
  role_ = std::move(leader);
  LeaderRecord record{self_, cause};
  if (had_leader_contact())
    record.leaderless_ms =
        static_cast<uint64_t>(in_ms(now.mono - std::max(last_leader_contact(), known_leader_.lost)));
  known_leader_.contact.heard(now.mono);
  // Once this entry is committed, so is everything before it (paper, sections 5.4.2 and 8).
  append_own(now, EntryKind::kLeader, Blob(serialized(record)), out);
  lead(now, out);
  // lead() may have stepped down, if too many voters are known to be gone.
  if (is_leader()) maybe_commit(now, out);
}

bool Raft::is_new_enough(Term last_term, Index last_index) const {
  if (at_least_as_new(last_term, last_index, log_.last_term(), log_.last_index())) return true;
  const Member* self = log_.configuration().find(self_);
  return self != nullptr && self->incarnation == incarnation_ && self->state == MemberState::kLearner &&
         !MUTANT(kLearnerComparesLogs);
}

void Raft::on(Now now, const NodeId& from, Incarnation, const PreVoteRequest& m, RaftOutput& out) {
  // The response carries this node's term, so that a candidate with an old term catches up even if it is
  // refused. A voter with an old term can still agree, because next_term counts.
  const bool is_due = m.next_term > hard_.term && !leader_is_near(now) && !is_abstaining();
  const bool grant = is_due && is_new_enough(m.last_term, m.last_index);
  if (is_due && !grant && steps_in_ && std::holds_alternative<Follower>(role_)) timer_.hurry(now.mono);
  if (!grant && MUTANT(kSilentPreVoteRefusal)) return;
  send(from, PreVoteResponse{m.next_term, grant}, PersistId{}, out);
}

void Raft::on(Now now, const NodeId& from, Incarnation, const PreVoteResponse& m, RaftOutput& out) {
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || !candidate->pre_vote || !m.granted || m.next_term != hard_.term.next()) return;
  candidate->granted.insert(from);
  count_votes(now, out);
}

void Raft::on(Now now, const NodeId& from, Incarnation incarnation, const VoteRequest& m, RaftOutput& out) {
  const bool same_again = hard_.voted_for == from && voted_incarnation_ == incarnation;
  const bool free_to_vote = hard_.voted_for.empty() || same_again || MUTANT(kVoteTwice);
  const bool new_enough = is_new_enough(m.last_term, m.last_index) || MUTANT(kVoteForShortLog);
  const bool grant = free_to_vote && new_enough && !is_leader() && leader().empty() && !is_abstaining();
  if (grant && hard_.voted_for != from) {
    hard_.voted_for = from;
    voted_incarnation_ = incarnation;
    if (!MUTANT(kNoTermOnVote)) persist_hard(out);
  }
  if (grant) timer_.restart(now.mono, draining_);
  send(from, VoteResponse{grant, now.wall}, PersistId{}, out);
}

void Raft::on(Now now, const NodeId& from, Incarnation, const VoteResponse& m, RaftOutput& out) {
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || candidate->pre_vote || !m.granted) return;
  candidate->granted.insert(from);
  candidate->wall_offsets_ms[from] = wall_offset_ms(m.wall, now.mono);
  count_votes(now, out);
}

// The kernel of a peer reports at once that its process has ended. So followers don't have to wait for the
// election timeout, and a leader notices at once that it has lost its majority.
void Raft::peer_gone(Now now, const NodeId& peer, bool on_purpose, RaftOutput& out) {
  const Configuration& configuration = log_.configuration();
  if (configuration.find(peer) == nullptr) return;
  if (gone_.size() >= 2 * limits::kMembersMax) {  // forget former members
    std::erase_if(gone_, [&](const auto& other) { return configuration.find(other.first) == nullptr; });
  }
  gone_[peer] = on_purpose ? LeaderCause::kDrain : LeaderCause::kCrash;
  if (is_leader()) {
    if (!hears_a_majority(now) && !MUTANT(kNoCheckQuorum)) become_follower(now, hard_.term, NodeId{}, out);
    return;
  }
  if (leader() != peer) return;
  known_leader_.lost = now.mono;
  if (may_campaign() && !draining_) timer_.hurry(now.mono);
}

}  // namespace patronus
