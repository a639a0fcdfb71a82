// Log replication: appends within a window, commits, heartbeats, and the time stamps of entries.
#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/buggify.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/quorum.h"
#include "core/raft/raft.h"
#include "core/raft/wall_clocks.h"

namespace patronus {

Stamp Raft::stamp(Now now) const {
  return std::get<Leader>(role_).clock.stamp(now.mono, log_.last_stamp(), agreed_wall_ms(now));
}

std::optional<int64_t> Raft::agreed_wall_ms(Now now) const {
  const auto& leader = std::get<Leader>(role_);
  const int64_t own = wall_offset_ms(now.wall, now.mono);
  const auto clock_of = [&](const Member& member) -> std::optional<int64_t> {
    if (member.id == self_) return own;
    const auto peer = leader.peers.find(member.id);
    // A clock may have changed since the member was last heard.
    const bool is_heard =
        peer != leader.peers.end() && now.mono - peer->second.contact.last() < contact_timeout();
    return is_heard ? peer->second.report.wall_offset_ms : std::nullopt;
  };
  const std::optional<int64_t> agreed = agreed_wall_offset_ms(log_.configuration(), own, clock_of);
  if (!agreed) return std::nullopt;
  return std::clamp(*agreed + in_ms(now.mono - Instant{}), int64_t{0}, limits::kStampMax);
}

int64_t Raft::wall_ahead_ms(Now now) const {
  if (!is_leader()) return 0;
  const std::optional<int64_t> agreed = agreed_wall_ms(now);
  return agreed ? stamp(now).wall_ms - *agreed : 0;
}

Stamp Raft::cluster_stamp(Now now) const {
  if (is_leader()) return stamp(now);
  return clock_.estimate(now.mono, log_.last_stamp());
}

int64_t Raft::lease_ms(Now now) const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr ? leader->clock.lease_ms(now.mono, log_.last_stamp())
                           : cluster_stamp(now).lease_ms;
}

Proposed Raft::propose(Now now, EntryKind kind, Blob payload, RaftOutput& out, bool corrects_time,
                       bool frees_log) {
  if (!is_leader()) return Proposed::kNotLeader;
  const size_t bytes = Entry::kHeaderBytes + payload.size();
  // A removed leader is about to leave, and apply() refuses writes of removed nodes. So it proposes nothing,
  // as during a transfer.
  if (std::get<Leader>(role_).transfer || !is_member(self_, incarnation_)) return Proposed::kTransferring;
  // If the disk is full here or on too many voters, refuse the write before it is in any log.
  const bool has_room = (room() > LogSpace::kNone && a_majority_has_room()) || MUTANT(kFillTheDisk);
  const bool fits = frees_log ? space_.fits(bytes) : has_room && !log_.full();
  if (!fits || BUGGIFY(kLogFull)) return Proposed::kFull;
  if (std::get<Leader>(role_).uncommitted_bytes + bytes >
          CEILING(kUncommittedBytes, limits::kProposalsUncommittedBytesMax) ||
      BUGGIFY(kProposalsFull))
    return Proposed::kBusy;
  append_own(now, kind, std::move(payload), out, corrects_time);
  space_.use(bytes);
  replicate_all(now, out);
  maybe_commit(now, out);
  return Proposed::kAccepted;
}

bool Raft::a_majority_has_room() const {
  const auto& leader = std::get<Leader>(role_);
  return quorum::has_majority(log_.configuration(), [&](const Member& member) {
    return member.id == self_ || leader.peers.at(member.id).report.room > LogSpace::kNone;
  });
}

// The leader writes to its own disk and replicates at the same time (thesis, section 10.2.1). It counts
// itself once its write is done.
void Raft::append_own(Now now, EntryKind kind, Blob payload, RaftOutput& out, bool corrects_time) {
  Entry entry{log_.last_index().next(), hard_.term, kind, stamp(now), std::move(payload)};
  // A correction sets wall time back to what a majority's clocks show now, and no further.
  if (corrects_time && wall_ahead_ms(now) > limits::kWallCorrectionMinMs) {
    entry.stamp.wall_ms = *agreed_wall_ms(now);
    std::get<Leader>(role_).clock.correct(now.mono, entry.stamp.wall_ms);
  }
  std::get<Leader>(role_).uncommitted_bytes += entry.encoded_bytes();
  write({&entry, 1}, false, out);
}

void Raft::replicate_all(Now now, RaftOutput& out) {
  for (auto& [id, peer] : std::get<Leader>(role_).peers) replicate(now, id, peer, out);
}

// A probe doesn't wait for the flush: there is only one at a time, and the member waits for it.
void Raft::replicate(Now now, const NodeId& id, Peer& peer, RaftOutput& out) {
  Progress& progress = peer.progress;
  progress.keep_above(log_.stored_base());
  if (progress.gathers(log_.last_index())) return;
  if (!waits_for_flush_ || progress.state() != ProgressState::kReplicate) {
    send_appends(now, id, peer, out);
  } else if ((progress.window_open() && progress.next() <= log_.last_index()) ||
             progress.lacks_commit(commit_)) {
    std::get<Leader>(role_).needs_flush = true;
  }
}

void Raft::send_appends(Now now, const NodeId& id, Peer& peer, RaftOutput& out) {
  Progress& progress = peer.progress;
  progress.keep_above(log_.stored_base());
  if (progress.state() == ProgressState::kSnapshot || progress.gathers(log_.last_index())) return;
  const bool probing = progress.state() == ProgressState::kProbe;
  // A member with a full disk accepts little, and is sent the same entries again and again.
  const size_t bytes_max = peer.report.room == LogSpace::kNone
                               ? limits::kAppendBytesWhenFull
                               : CEILING(kAppendBytes, limits::kAppendBytesMax);
  while (progress.window_open() && (progress.next() <= log_.last_index() || probing)) {
    // Entries are read back from disk only for a member that is known to continue there.
    if (progress.next() <= log_.base_index() && !log_.is_loaded(progress.next())) {
      if (probing) send_append(now, id, progress, {}, out);
      return;
    }
    const size_t entries_max = BUGGIFY(kOneEntryAppend) ? 1 : limits::kAppendEntriesSentMax;
    send_append(now, id, progress, log_.slice(progress.next(), bytes_max, entries_max), out);
    if (probing) return;
  }
  if (progress.lacks_commit(commit_)) send_append(now, id, progress, {}, out);
}

void Raft::add_stored_needs(std::vector<Index>& needed) const {
  for (const auto& [id, peer] : std::get<Leader>(role_).peers) {
    const Index next = peer.progress.next();
    if (peer.progress.state() == ProgressState::kReplicate && next > log_.stored_base() &&
        next <= log_.base_index())
      needed.push_back(next);
  }
}

void Raft::load(Now now, std::vector<Entry>&& entries, RaftOutput& out) {
  log_.stored().load(std::move(entries));
  if (is_leader()) replicate_all(now, out);
}

void Raft::send_append(Now now, const NodeId& id, Progress& progress, std::vector<Entry> entries,
                       RaftOutput& out) {
  const Index prev = progress.next().prev();
  const std::optional<Term> prev_term = log_.term_at(prev);
  PATRONUS_ASSERT(prev_term.has_value(),
                  "a follower's next entry is above the base and at most the next one");
  size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.encoded_bytes();
  const Index last = entries.empty() ? prev : entries.back().index;
  const bool wants_ack = !entries.empty() || progress.state() != ProgressState::kReplicate;
  send(id, AppendRequest{prev, *prev_term, commit_, std::move(entries), wants_ack}, PersistId{}, out);
  progress.sent(now.mono, last, bytes, commit_);
}

// Accepts the sender as the leader of this term. Returns false if there is another one: a term has only one
// leader, so the sender is faulty, and its entries could replace what this node has acknowledged.
bool Raft::follow(Now now, const NodeId& from, RaftOutput& out) {
  if (leader() != from && !leader().empty()) return false;
  if (leader() != from) become_follower(now, hard_.term, from, out);
  known_leader_.contact.heard(now.mono);
  timer_.heard_leader(now.mono, draining_);
  return true;
}

void Raft::on(Now now, const NodeId& from, Incarnation, AppendRequest& m, RaftOutput& out) {
  if (is_leader()) {
    out.notice(RaftNotice::kFaultyPeer,
               "ignored an append from " + from + ": this node is the leader of that term");
    return;
  }
  if (!follow(now, from, out)) return;
  // Compacted entries are committed, so the leader has the same ones.
  const bool is_compacted = m.prev_index < log_.base_index();
  if (!is_compacted && log_.term_at(m.prev_index) != m.prev_term && !MUTANT(kAppendWithoutCheck)) {
    refuse_append(from, m, out);
    return;
  }
  if (m.prev_index > log_.last_index()) return;  // only with that mutant
  const int64_t before_ms = log_.last_stamp().wall_ms;
  take_entries(from, m, out);
  clock_.log_changed(before_ms, log_.last_stamp().wall_ms, now.mono);
}

void Raft::refuse_append(const NodeId& from, const AppendRequest& m, RaftOutput& out) {
  // One refusal skips all indexes at which the logs can't match: those after the end of this log, and those
  // at which its term is above the leader's (paper, end of section 5.3).
  Index hint = std::min(m.prev_index, log_.last_index());
  while (hint > commit_ && *log_.term_at(hint) > m.prev_term) hint = hint.prev();
  send(from, AppendResponse{false, Index{}, m.prev_index, hint, *log_.term_at(hint)}, PersistId{}, out);
}

// Returns the entries that fit on the disk. The end of a full disk is reserved for terms and votes: without
// them, no leader can be elected.
std::span<const Entry> Raft::entries_that_fit(std::span<const Entry> entries) const {
  if (MUTANT(kFillTheDisk)) return entries;
  size_t bytes = 0;
  size_t count = 0;
  while (count < entries.size() && space_.fits(bytes + entries[count].encoded_bytes()))
    bytes += entries[count++].encoded_bytes();
  return entries.first(count);
}

void Raft::take_entries(const NodeId& from, AppendRequest& m, RaftOutput& out) {
  Index last_new = std::max(Index{m.prev_index.value + m.entries.size()}, log_.base_index());
  const auto is_here = [&](const Entry& entry) {
    return entry.index <= log_.base_index() || log_.term_at(entry.index) == entry.term;
  };
  size_t skip = 0;
  while (skip < m.entries.size() && is_here(m.entries[skip]) && !MUTANT(kTruncateAlways)) ++skip;
  if (skip < m.entries.size()) {
    const std::span<const Entry> news = std::span(m.entries).subspan(skip);
    const bool valid = std::all_of(news.begin(), news.end(), [](const Entry& entry) {
      return entry.kind != EntryKind::kConfiguration ||
             decode_configuration(entry.payload.view()).has_value();
    });
    const bool falls = news.front().term < log_.term_at(news.front().index.prev());
    if (news.front().index <= commit_ || falls || !valid) {
      out.notice(RaftNotice::kFaultyPeer, "append from " + from + " conflicts with committed entries");
      return;
    }
    const std::span<const Entry> taken = entries_that_fit(news);
    // The leader sends the rest again.
    last_new = Index{news.front().index.value - 1 + taken.size()};
    if (!taken.empty()) {
      log_.truncate_from(taken.front().index);
      append_from_leader(taken, out);
      ++counters_.replications;
    }
  }
  log_.mark_equal_to_leader(hard_.term, last_new);
  advance_commit(std::min(m.commit, last_new));
  if (!m.wants_ack) return;
  owes_ack_ = is_overloaded_;
  if (owes_ack_) return;
  // Acknowledge only when all entries up to last_new are on disk, including those of earlier appends.
  send(from, AppendResponse{true, last_new, m.prev_index, Index{}, Term{}}, log_.write_of(last_new), out);
}

void Raft::send_owed_ack(RaftOutput& out) {
  owes_ack_ = false;
  const Index match = log_.equal_to_leaders(hard_.term);
  if (match && !is_leader() && !leader().empty())
    send(leader(), AppendResponse{true, match, Index{}, Index{}, Term{}}, log_.write_of(match), out);
}

// Writes a long append in pieces, so that it fits into the log's segments. Pieces that are written together
// are still one disk write.
void Raft::append_from_leader(std::span<const Entry> entries, RaftOutput& out) {
  while (!entries.empty()) {
    size_t count = 1;
    size_t bytes = entries.front().encoded_bytes();
    while (count < entries.size() && bytes + entries[count].encoded_bytes() <= writes_.bytes_max)
      bytes += entries[count++].encoded_bytes();
    const std::span<const Entry> piece = entries.first(count);
    write(piece, false, out);
    entries = entries.subspan(count);
  }
}

void Raft::on(Now now, const NodeId& from, Incarnation, const AppendResponse& m, RaftOutput& out) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  const auto at = leader->peers.find(from);
  if (at == leader->peers.end()) return;
  Peer& peer = at->second;
  peer.contact.heard(now.mono, contact_timeout());
  if (m.success) {
    if (m.match > log_.last_index()) {
      out.notice(RaftNotice::kFaultyPeer, from + " acknowledged entries that were never sent");
      return;
    }
    if (peer.progress.acknowledged(now.mono, m.match)) {
      ++counters_.replications;
      maybe_commit(now, out);
    }
  } else {
    // Next, try the highest index at which the leader's term isn't above the follower's.
    Index meet = std::min(m.hint_index, log_.last_index());
    while (meet > log_.stored_base() && *log_.term_at(meet) > m.hint_term) meet = meet.prev();
    peer.progress.refused(m.prev_index, meet.next(), log_.stored_base());
  }
  if (!is_leader()) return;
  replicate(now, from, peer, out);
  continue_transfer(now, out);
}

void Raft::maybe_commit(Now now, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  const auto reached = [&](const Member& member) -> Index {
    if (member.id != self_) return leader.peers.at(member.id).progress.match();
    return MUTANT(kLeaderCountsUndurable) ? log_.last_index() : log_.durable();
  };
  const Index index = quorum::reached_by_majority<Index>(log_.configuration(), reached);
  // Entries of earlier terms are committed only together with one of this term (paper, section 5.4.2).
  if (index <= commit_ || (index < leader.first_index && !MUTANT(kCommitOldTerm))) return;
  // Once its first entry is committed, a leader knows what is committed. Followers should learn that before
  // the next heartbeats.
  const bool knows_now = commit_ < leader.first_index;
  advance_commit(index);
  for (auto& [id, peer] : leader.peers) replicate(now, id, peer, out);
  if (leader.reads.next_start() <= now.mono || (knows_now && leader.reads.under_way() == 0))
    start_read_round(now, out);
}

void Raft::advance_commit(Index to) {
  if (to <= commit_) return;
  PATRONUS_ASSERT(to <= log_.last_index(), "only entries of the log are committed");
  if (auto* leader = std::get_if<Leader>(&role_)) {
    const Index last = MUTANT(kLeakUncommitted) ? to.prev() : to;
    for (Index i = std::max(commit_.next(), leader->first_index); i <= last; i = i.next()) {
      const size_t bytes = log_.at(i).encoded_bytes();
      PATRONUS_ASSERT(leader->uncommitted_bytes >= bytes,
                      "what is committed was counted when it was proposed");
      leader->uncommitted_bytes -= bytes;
    }
  }
  commit_ = to;
  known_leader_.commit = std::max(known_leader_.commit, commit_);
}

bool Raft::hears_a_majority(Now now) const {
  const auto& leader = std::get<Leader>(role_);
  return quorum::has_majority(log_.configuration(), [&](const Member& member) {
    return member.id == self_ || !is_silent(now, member.id, leader.peers.at(member.id));
  });
}

// Does a leader's regular work, once for each heartbeat interval.
void Raft::lead(Now now, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  // Step down unless a majority responded within a contact timeout (thesis, section 6.2).
  if (!hears_a_majority(now) && !MUTANT(kNoCheckQuorum)) {
    become_follower(now, hard_.term, NodeId{}, out);
    return;
  }
  known_leader_.contact.heard(now.mono);
  leader.clock.advance(now.mono, agreed_wall_ms(now));
  leader.next_tick = now.mono + heartbeat_interval();
  forget_departed(now);
  const Duration retry = std::min<Duration>(heartbeat_interval(), limits::kRetryIntervalMax);
  for (auto& [id, peer] : leader.peers) {
    if (peer.progress.overdue(now.mono, retry)) {
      peer.progress.doubt(leader.reads.round().next());
      // A member that lacks the configuration may not know yet where to send answers. It needs the log from
      // the beginning.
      if (is_silent(now, id, peer) || MUTANT(kResendOnTime)) peer.progress.restart();
    }
    replicate(now, id, peer, out);
    // Check whether the member still needs a snapshot: it may have installed one, or received entries from a
    // former leader.
    if (peer.progress.state() == ProgressState::kSnapshot) send_append(now, id, peer.progress, {}, out);
  }
  leader.reads.next_round();
  send_heartbeats(now, true, out);
  finish_read_rounds(now, out);
}

// Sends the heartbeats of the round that has just begun. A read round goes only to members that keep up.
void Raft::send_heartbeats(Now now, bool to_all, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  leader.own_clock.heard(now.mono, leader.reads.round().prev());
  const Blob report = reports_.for_members(*this, now);
  for (auto& [id, peer] : leader.peers) {
    if (!to_all && (leader.observers.contains(id) || !peer.backlog.admits(leader.reads.round()))) continue;
    peer.rollback.begin(leader.reads.round(), peer.progress.match());
    send_heartbeat(now, id, peer, report, out);
  }
}

void Raft::send_heartbeat(Now now, const NodeId& id, const Peer& peer, const Blob& report, RaftOutput& out) {
  const auto& leader = std::get<Leader>(role_);
  const bool knows = commit_ >= leader.first_index;
  ++counters_.heartbeats_sent;
  send(id,
       Heartbeat{leader.reads.round(), std::min(peer.progress.match(), commit_), commit_, stamp(now),
                 knows ? peer.clock.reading() : Instant{}, commit_, report},
       PersistId{}, out);
}

void Raft::on(Now now, const NodeId& from, Incarnation, const Heartbeat& m, RaftOutput& out) {
  if (is_leader() || !follow(now, from, out)) return;
  ++counters_.heartbeats_received;
  // The leader sends at most the index that it believes to be on this disk. If the disk was rolled back
  // since, other entries may be there. So only what this process has compared with the leader's log counts
  // (scenario 49).
  advance_commit(std::min(m.commit, log_.equal_to_leaders(hard_.term)));
  known_leader_.commit = std::max(known_leader_.commit, m.leader_commit);
  known_leader_.report = m.report;
  known_leader_.report_commit = m.leader_commit;
  clock_.set(m.stamp, now.mono);
  freshness_.confirmed(m.fresh_as_of, m.fresh_commit, applied_, now.mono);
  send(from, heartbeat_response(now, m.round), PersistId{}, out);
}

HeartbeatResponse Raft::heartbeat_response(Now now, Round round) const {
  return {round, applied_, now.wall, now.mono, draining_, log_.durable(), room(), reports_.for_leader(*this)};
}

void Raft::on(Now now, const NodeId& from, Incarnation incarnation, const HeartbeatResponse& m,
              RaftOutput& out) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  const auto at = leader->peers.find(from);
  if (at == leader->peers.end()) return;
  Peer& peer = at->second;
  const Round round = std::min(m.round, leader->reads.round());
  if (!peer.rollback.passes(round, m.durable) && !MUTANT(kTrustOldDisk)) {
    peer.distrust();
    rolled_back_disks_.push_back(incarnation);
    return;
  }
  peer.contact.heard(now.mono, contact_timeout());
  peer.report = {std::max(peer.report.applied, m.applied), m.draining, m.room,
                 wall_offset_ms(m.wall, now.mono), m.report};
  const bool is_urgent = m.clock > Instant{} && peer.clock.is_urgent(m.clock, contact_timeout());
  if (m.clock > Instant{}) peer.clock.heard(m.clock, leader->reads.round());
  peer.acked_round = std::max(peer.acked_round, round);
  if (peer.progress.is_lost(round)) peer.progress.restart();
  peer.backlog.answered(round);
  // The majority may need it by now.
  if (peer.backlog.is_left_out() && peer.backlog.admits(leader->reads.round()))
    send_heartbeat(now, from, peer, reports_.for_members(*this, now), out);
  finish_read_rounds(now, out);
  // A node that has just started or was cut off has no fresh state. It shouldn't have to wait for the next
  // heartbeats.
  if (is_urgent && is_leader() && leader->reads.under_way() == 0) start_read_round(now, out);
  if (is_leader()) replicate(now, from, peer, out);
}

}  // namespace patronus
