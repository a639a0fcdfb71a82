// Read index: the leader's side (thesis, section 6.4).
#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/limits.h"
#include "core/raft/quorum.h"
#include "core/raft/raft.h"

namespace patronus {

bool Raft::has_room_for_read() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->reads.size() < limits::kReadsInFlightMax;
}

void Raft::request_read(Now now, ReadTicket ticket, RaftOutput& out) {
  auto* leader = std::get_if<Leader>(&role_);
  if (!has_room_for_read() || BUGGIFY(kReadRoundFull)) {
    finished_reads_.failed.push_back(std::move(ticket));
    return;
  }
  if (MUTANT(kReadWithoutRound)) {
    finished_reads_.ready.push_back({std::move(ticket), commit_});
    return;
  }
  leader->reads.wait(std::move(ticket));
  if (MUTANT(kReadByEarlierRound) && leader->reads.under_way() > 0) leader->reads.join_round();
  if (leader->reads.next_start() <= now.mono) want_read_round(now, out);
}

void Raft::want_read_round(Now now, RaftOutput& out) {
  if (waits_for_flush_) {
    std::get<Leader>(role_).needs_flush = true;
  } else {
    start_read_round(now, out);
  }
}

void Raft::start_read_round(Now now, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  // Until its first entry is committed, a leader doesn't know what is committed (paper, section 8).
  if (commit_ < leader.first_index && !MUTANT(kReadBeforeTermCommit)) return;
  leader.reads.start(now.mono, MUTANT(kReadAtApplied) ? applied_ : commit_);
  send_heartbeats(now, false, out);
  finish_read_rounds(now, out);
}

void Raft::finish_read_rounds(Now now, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  const auto reached = [&](const Member& member) -> Round {
    return member.id == self_ ? leader.reads.round() : leader.peers.at(member.id).acked_round;
  };
  const Round confirmed = quorum::reached_by_majority<Round>(log_.configuration(), reached);
  confirm_clocks(now, confirmed, out);
  if (!leader.reads.is_confirmed_by(confirmed)) return;
  leader.reads.finish(now.mono, MUTANT(kRoundConfirmsLater) ? leader.reads.round() : confirmed,
                      finished_reads_.ready);
  if (leader.reads.next_start() <= now.mono) want_read_round(now, out);
}

// Until its first entry is committed, a leader doesn't know what is committed, so it confirms nothing.
void Raft::confirm_clocks(Now now, Round confirmed, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  if (commit_ < leader.first_index) return;
  for (auto& [id, peer] : leader.peers) {
    if (peer.clock.confirmed(confirmed, contact_timeout()))
      send_heartbeat(now, id, peer, reports_.for_members(*this, now), out);
  }
  (void)leader.own_clock.confirmed(confirmed, contact_timeout());
  freshness_.confirmed(leader.own_clock.reading(), commit_, applied_, now.mono);
}

void Raft::fail_reads() { std::get<Leader>(role_).reads.fail(finished_reads_.failed); }

}  // namespace patronus
