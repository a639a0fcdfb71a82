#include "core/raft/raft.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"

namespace patronus {

Raft::Raft(const RaftOptions& options, const Base& base, Now now, const HeartbeatReports& reports)
    : self_(options.id),
      incarnation_(options.incarnation),
      waits_for_flush_(options.waits_for_flush),
      timer_({options.heartbeat_interval, options.election_timeout, options.election_timeout},
             options.paper_elections, options.seed, now.mono),
      hard_(options.hard),
      log_(options.entries, base, options.stored),
      commit_(base.index),
      applied_(base.index),
      writes_{options.persist_bytes_max, {}, {}},
      known_leader_{Contact(now.mono), base.index, {}, {}, now.mono},
      freshness_(now.mono),
      clock_(now.mono),
      space_(options.log_reserve),
      reports_(reports) {
  PATRONUS_ASSERT(is_node_id(self_) && incarnation_, "the shell checks identity before it boots the core");
  PATRONUS_ASSERT(log_.last_term() <= hard_.term, "recovery never gives a term below the log's");
  PATRONUS_ASSERT(timeouts().is_valid(), "the shell checks timing before it boots the core");
  if (log_.term_at(options.committed.index) == options.committed.term && !MUTANT(kForgetCommit))
    advance_commit(options.committed.index);
}

void Raft::set_timing(Now now, const Timeouts& timeouts) {
  PATRONUS_ASSERT(timeouts.is_valid(), "the shell checks timing");
  timer_.set_timeouts(timeouts);
  if (auto* leader = std::get_if<Leader>(&role_)) {
    leader->next_tick = std::min(leader->next_tick, now.mono + timeouts.heartbeat);
    leader->clock.set_step_max(timeouts.contact);
  }
}

const NodeId& Raft::leader() const {
  static const NodeId kNone;
  if (is_leader()) return self_;
  if (const auto* follower = std::get_if<Follower>(&role_)) return follower->leader;
  return kNone;
}

bool Raft::is_voter() const { return log_.configuration().is_voter(self_, incarnation_); }

bool Raft::may_campaign() const {
  if (is_voter()) return true;
  if (log_.configuration().find(self_) != nullptr || MUTANT(kOutsiderKeepsQuiet)) return false;
  return log_.may_vote(self_, incarnation_, commit_);
}

bool Raft::is_member(const NodeId& id, Incarnation incarnation) const {
  return log_.configuration().is_member(id, incarnation);
}

void Raft::tick(Now now, RaftOutput& out) {
  if (auto* leader = std::get_if<Leader>(&role_)) {
    if (leader->transfer && (now.mono >= leader->transfer->deadline || BUGGIFY(kTransferTimesOut)))
      leader->transfer.reset();
    if (now.mono >= leader->next_tick) lead(now, out);
    if (is_leader() && now.mono >= leader->reads.deadline()) start_read_round(now, out);
    if (is_leader()) retire(now, out);
    return;
  }
  if (!starts_elections() || !timer_.has_expired(now.mono)) return;
  const auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate != nullptr) {
    start_vote(now, !MUTANT(kSkipPreVote) && timer_.uses_pre_votes(), candidate->cause,
               candidate->attempt + 1, out);
  } else {
    const auto gone = gone_.find(leader());
    const LeaderCause otherwise = had_leader_contact() ? LeaderCause::kTimeout : LeaderCause::kStart;
    campaign(now, gone != gone_.end() ? gone->second : otherwise, out);
  }
}

Instant Raft::deadline() const {
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    const Instant next = std::min(leader->next_tick, leader->reads.deadline());
    return leader->transfer ? std::min(next, leader->transfer->deadline) : next;
  }
  return starts_elections() ? timer_.deadline() : Instant::never();
}

bool Raft::needs_flush() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->needs_flush;
}

void Raft::flush(Now now, RaftOutput& out) {
  if (!needs_flush()) return;
  auto& leader = std::get<Leader>(role_);
  leader.needs_flush = false;
  for (auto& [id, peer] : leader.peers) send_appends(now, id, peer, out);
  if (leader.reads.next_start() <= now.mono) start_read_round(now, out);
}

void Raft::write(std::span<const Entry> entries, bool hard, RaftOutput& out) {
  writes_.last = writes_.last.next();
  if (hard) writes_.hard = writes_.last;
  log_.append(entries, writes_.last);
  out.persist(
      Persist{writes_.last, hard ? std::optional(hard_) : std::nullopt, {entries.begin(), entries.end()}});
}

void Raft::start(Blob record, RaftOutput& out) {
  ++hard_.boot;
  (void)store_record(std::move(record), true, out);
}

PersistId Raft::store_record(Blob record, bool is_awaited, RaftOutput& out) {
  hard_.record = std::move(record);
  const PersistId before = writes_.hard;
  persist_hard(out);
  if (!is_awaited) writes_.hard = before;
  return writes_.last;
}

PersistId Raft::gate(PersistId after) const {
  return MUTANT(kSendBeforeDurable) ? PersistId{} : std::max(after, writes_.hard);
}

void Raft::send(const NodeId& to, RaftBody body, PersistId after, RaftOutput& out) {
  out.send(to, {hard_.cluster_id, hard_.term, std::move(body)}, gate(after));
}

bool Raft::accepts(const NodeId& from, Incarnation incarnation, const RaftMessage& message, RaftOutput& out) {
  if (!message.cluster_id) return false;
  if (hard_.cluster_id && message.cluster_id != hard_.cluster_id) {
    out.notice(RaftNotice::kFaultyPeer, "ignored a message from " + from + ": cluster ID mismatch");
    return false;
  }
  // A node that asks for votes or leads is a voter by its own log. This node's log may be behind and not know
  // that yet. If it refused, the remaining nodes might never elect a leader.
  if (is_request(message.body)) return true;
  // A response is a promise, and only members' promises count. A wiped disk under a known id has an unknown
  // incarnation, and has forgotten its promises.
  if (is_member(from, incarnation) || is_departing(from, incarnation) || is_observer(from, incarnation))
    return true;
  return MUTANT(kIgnoreIncarnation) && log_.configuration().find(from) != nullptr;
}

void Raft::receive(Now now, const NodeId& from, Incarnation incarnation, RaftMessage&& message,
                   RaftOutput& out) {
  if (!accepts(from, incarnation, message, out)) return;
  if (is_current_process(from, incarnation)) gone_.erase(from);
  const bool pre_vote = std::holds_alternative<PreVoteRequest>(message.body);
  const auto* vote = std::get_if<VoteRequest>(&message.body);
  // A voter that hears its leader ignores vote requests, so that a partly connected node can't depose the
  // leader (thesis, section 4.2.3), unless the leader itself transfers leadership.
  if (vote != nullptr && !vote->transfer && message.term > hard_.term && leader_is_near(now)) return;
  if (!pre_vote && !can_reach(now, from, message.term)) return;
  if (!hard_.cluster_id) {
    // An empty node joins the cluster with the first message, before it promises anything.
    hard_.cluster_id = message.cluster_id;
    persist_hard(out);
  }
  if (message.term > hard_.term && !pre_vote) {
    const bool from_leader = std::holds_alternative<AppendRequest>(message.body) ||
                             std::holds_alternative<Heartbeat>(message.body);
    become_follower(now, message.term, from_leader ? from : NodeId{}, out);
  }
  // A voter with an old term can still grant a pre-vote for the new one, so its response counts.
  const bool pre_vote_answer =
      std::holds_alternative<PreVoteResponse>(message.body) && !MUTANT(kIgnoreStaleVoter);
  if (message.term < hard_.term && !pre_vote && !pre_vote_answer && !MUTANT(kHeedOldTerm)) {
    handle_lower_term(from, message, out);
    return;
  }
  std::visit([&](auto& body) { on(now, from, incarnation, body, out); }, message.body);
}

void Raft::handle_lower_term(const NodeId& from, const RaftMessage& message, RaftOutput& out) {
  // The sender learns the newer term from the response. If a leader with an older term got no response, a
  // node that had reached a higher term alone could never come back.
  if (std::holds_alternative<VoteRequest>(message.body)) {
    send(from, VoteResponse{false, {}}, PersistId{}, out);
  } else if (const auto* append = std::get_if<AppendRequest>(&message.body)) {
    send(from, AppendResponse{false, Index{}, append->prev_index, Index{}, Term{}}, PersistId{}, out);
  } else if (std::holds_alternative<Heartbeat>(message.body)) {
    send(from, HeartbeatResponse{}, PersistId{}, out);
  }
}

// A leader compares data directories: if a member's process has ended and another data directory appears
// under its id, the member is still gone. Other nodes may not know the latest members, so they accept any.
bool Raft::is_current_process(const NodeId& id, Incarnation incarnation) const {
  return !is_leader() || is_member(id, incarnation) || is_departing(id, incarnation) ||
         is_observer(id, incarnation);
}

void Raft::link_up(Now now, const NodeId& peer, Incarnation incarnation, RaftOutput& out) {
  if (!is_current_process(peer, incarnation)) return;
  gone_.erase(peer);
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  const auto at = leader->peers.find(peer);
  if (at == leader->peers.end()) return;
  at->second.relink();
  replicate(now, peer, at->second, out);
  // A node that has just started is ready only once a reading of its clock is confirmed, and it sends one
  // only in response to a heartbeat.
  send_heartbeat(now, peer, at->second, reports_.for_members(*this, now), out);
}

void Raft::persisted(Now now, PersistId id, RaftOutput& out) {
  PATRONUS_ASSERT(id <= writes_.last, "only writes that were asked for are done");
  log_.persisted(id);
  if (is_leader()) maybe_commit(now, out);
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate != nullptr && !candidate->pre_vote && id >= writes_.hard) {
    candidate->granted.insert(self_);
    count_votes(now, out);
  }
}

}  // namespace patronus
