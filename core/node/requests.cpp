#include "core/node/requests.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/node/node.h"
#include "core/node/scripts/script_runs.h"
#include "core/node/upgrade.h"
#include "core/raft/limits.h"
#include "core/state/audit/audit.h"

namespace patronus {
namespace {

// The id of the node's own read for BoundedReads.
const RequestId kRefresh{UINT64_MAX};

}  // namespace

void Requests::start() {
  writes_.emplace(raft_.hard_state().boot);
  reads_.set_boot(raft_.hard_state().boot);
  origin_ = node_.origin();
}

void Requests::submit(Now now, WriteOp op, Duration patience, Effects& out) {
  ClientWrite write{RequestId{}, std::move(op), std::nullopt, now.mono + patience};
  on_write(now, write, out, true);
}

void Requests::on_write(Now now, ClientWrite& event, Effects& out, bool is_own) {
  // A node that is stuck at a command that it can't decode, or whose state is wrong, could not answer, but
  // the others can.
  const bool lacks_leader =
      node_.stops || node_.is_stuck || node_.refuses_clients(now) || node_.has_no_leader(now) || !origin_;
  if (!writes_->has_room(store_.version(), is_own) || lacks_leader || BUGGIFY(kWritesFull))
    return refuse_write(event.request, lacks_leader ? Outcome::kNoLeader : Outcome::kBusy, false, out);
  const uint64_t sequence = writes_->next_sequence();
  // The client's request id is only needed for operations that all nodes log.
  const bool is_traced = may_be_audited(event.op);
  const Command command{{origin_, sequence, writes_->resolved_below()},
                        std::move(event.idempotency),
                        std::move(event.op),
                        std::move(event.authority),
                        is_traced ? std::move(event.x_request_id) : std::string()};
  bool is_valid = false;
  std::string bytes = encode_command(command, &is_valid);
  // Clients' texts were checked, so only an id can still be too long. Nothing has such an id.
  if (!is_valid) return refuse_write(event.request, Outcome::kNotFound, false, out);
  if (protocol_of_command(bytes) > store_.version() && !raises_version(bytes))
    return refuse_write(event.request, Outcome::kTooOld, false, out);
  const Charge charge = charge_of(command, bytes.size(), store_);
  writes_->add({event.request, Blob(std::move(bytes)), event.deadline, now.mono, false, Term{}, charge});
  if (holds_back(command.op)) {
    writes_->find(sequence)->stage = PendingWrite::Stage::kHeldBack;
    return;
  }
  // After a change of leader, this write is sent together with the others that wait.
  const bool leader_knows_the_rest =
      !node_.known_leader.empty() && node_.known_leader == raft_.leader() && node_.known_term == raft_.term();
  if (!leader_knows_the_rest) return;
  const std::optional<Outcome> refused = send_write(now, *writes_->find(sequence), out);
  if (!refused) return;
  // It is in no log, so the client can be told so at once.
  writes_->resolve(sequence);
  refuse_write(event.request, *refused, false, out);
}

void Requests::on_read(Now now, ClientRead& event, Effects& out) {
  if (!reads_.has_room() || BUGGIFY(kReadsFull))
    return refuse_read(event.request, ReadFailure::kBusy, Index{}, out);
  if (event.max_staleness) {
    bounded_.wanted(now.mono, *event.max_staleness);
    const std::optional<Instant> as_of = fresh_as_of();
    if ((!as_of || now.mono - *as_of > *event.max_staleness) && !MUTANT(kIgnoreStalenessBound)) {
      event.consistency = Consistency::kLinearizable;
      event.deadline = std::min(event.deadline, now.mono + limits::kBoundedReadPatience);
      if (node_.has_no_leader(now)) return refuse_read(event.request, ReadFailure::kTooStale, Index{}, out);
    }
  }
  // Until this node hears a leader, it doesn't know which of its entries are committed. Its state may not
  // just be old, but empty.
  const bool lacks_leader =
      event.consistency == Consistency::kStale ? !raft_.had_leader_contact() : node_.has_no_leader(now);
  // The history helps to find out what is wrong.
  const bool is_refused = node_.refuses_clients(now) && !std::holds_alternative<HistoryQuery>(event.query);
  if (lacks_leader || is_refused) return refuse_read(event.request, ReadFailure::kNoLeader, Index{}, out);
  event.replicates_since = now.mono;
  reads_.add(std::move(event));
}

void Requests::on_forwarded(Now now, const PeerMessage& event, const ForwardWrites& writes, Effects& out) {
  if (!raft_.is_leader() || node_.is_stuck) return;  // the sender finds the new leader by itself
  std::map<Outcome, std::vector<uint64_t>> refused;
  const Replica* replica =
      event.is_from_replica ? store_.replicas().find(event.from, event.incarnation) : nullptr;
  const Incarnation sender = replica != nullptr ? replica->origin() : event.incarnation;
  if (!forwarders_.contains(event.from)) {
    std::erase_if(forwarders_, [&](const auto& one) {
      return !raft_.is_member(one.first, one.second.origin) && !store_.replicas().all().contains(one.first);
    });
  }
  Forwarder& forwarder = forwarders_[event.from];
  if (forwarder.origin != sender) forwarder = {sender};
  for (const Blob& command : writes.commands) {
    const std::optional<Origin> origin = decode_origin(command.view());
    // A node may only send writes of its own clients.
    if (!origin || origin->incarnation != sender) continue;
    const std::optional<Command> decoded = decode_command(command.view());
    if (!decoded && !MUTANT(kAppendUndecodable)) {
      refused[Outcome::kTooOld].push_back(origin->sequence);
      continue;
    }
    const Charge charge = decoded ? charge_of(*decoded, command.size(), store_) : Charge{};
    const std::optional<Outcome> why =
        forwarder.offer(origin->sequence, [&] { return propose(now, command, charge, out); });
    if (why && why != Outcome::kNoLeader) refused[*why].push_back(origin->sequence);
    // The sender keeps the write, and sends it to the next leader if there is one.
    if (why == Outcome::kNoLeader && postponed_bytes_ + command.size() <= limits::kPendingWriteBytesMax) {
      postponed_bytes_ += command.size();
      postponed_.emplace_back(command, charge);
    }
  }
  for (auto& [why, sequences] : refused)
    node_.send(event.from, WritesRefused{why, std::move(sequences)}, out);
}

std::optional<Outcome> Requests::propose(Now now, const Blob& command, Charge charge, Effects& out) {
  if (const std::optional<Outcome> obstacle = version_obstacle(node_, command.view())) return obstacle;
  const std::optional<MemberOp> op = raft_.is_leader() ? decode_membership(command.view()) : std::nullopt;
  if (const std::optional<Outcome> obstacle = op ? changes_.obstacle(now, *op) : std::nullopt)
    return obstacle;
  if (node_.intake.has(command)) return std::nullopt;
  if (const std::optional<Outcome> taken = scripts_.take(command, charge, out))
    return taken == Outcome::kOk ? std::nullopt : taken;
  const Proposed proposed = node_.intake.propose(now, command, charge, out);
  if (proposed == Proposed::kTransferring) return Outcome::kNoLeader;
  if (proposed != Proposed::kAccepted) return proposed == Proposed::kFull ? Outcome::kFull : Outcome::kBusy;
  if (op) node_.last_member_op = raft_.log().last_index();
  return std::nullopt;
}

void Requests::on_refused(const WritesRefused& refused, Effects& out) {
  for (const uint64_t sequence : refused.sequences) {
    // If it was sent before, that may be in some log. Full disks last, so their clients are told what is
    // certain.
    if (const std::optional<PendingWrite> write = writes_->resolve(sequence)) {
      refuse_write(write->request, refused.why, write->is_repeated || refused.why != Outcome::kFull, out);
    }
  }
}

void Requests::on_delayed(Now now, const WritesDelayed& delayed) {
  for (const uint64_t sequence : delayed.sequences) writes_->renew(sequence, now.mono);
}

void Requests::report_delays(Now now, Effects& out) {
  for (auto& [origin, sequences] : scripts_.take_delayed(now)) {
    if (sequences.size() > limits::kWritesInFlightMax) sequences.resize(limits::kWritesInFlightMax);
    const WritesDelayed delayed{std::move(sequences)};
    if (origin == origin_) on_delayed(now, delayed);
    for (const auto& [id, forwarder] : forwarders_) {
      if (forwarder.origin == origin) node_.send(id, delayed, out);
    }
  }
}

void Requests::on_read_request(Now now, const NodeId& from, const ReadIndexRequest& request, Effects& out) {
  if (raft_.is_leader()) raft_.request_read(now, {from, request.ticket}, out);
}

void Requests::applied(const Entry& entry, Applied&& applied, Effects& out) {
  scripts_.on_applied(applied);
  if (boot_.is_replica) follow_origin(out);
  if (applied.finished) finish_long_write(std::move(*applied.finished), out);
  const bool is_own = applied.origin && (applied.origin->incarnation == origin_ || MUTANT(kAnswerForOthers));
  if (!is_own) return;
  // A disk that was rolled back has forgotten which sequence numbers it has used. So an entry with the number
  // of a pending write may be an older write, whose result must not go to this client (scenario 49).
  PendingWrite* waiting = writes_->find(applied.origin->sequence);
  const bool is_it = waiting != nullptr && (waiting->command == entry.payload || MUTANT(kAnswerForOthers) ||
                                            hash64(waiting->command.view()) == applied.request_hash);
  if (!is_it || keeps_waiting(*waiting, applied)) return;
  // A write is void behind the entry that removes its node. Another node would take it.
  if (applied.result.outcome == Outcome::kRefused && !boot_.is_replica &&
      !store_.members().configuration().is_member(boot_.id, origin_))
    applied.result.outcome = Outcome::kNoLeader;
  if (applied.result.outcome == Outcome::kKeyCapReached)
    applied.result.number = static_cast<uint64_t>(store_.response_wait_ms());
  applied.result.delays = times_.delays_of(entry.index, waiting->sent_at,
                                           raft_.is_leader() ? Duration{} : node_.leader_round_trip);
  out.emplace_back(Reply{waiting->request, std::move(applied.result), PersistId{}});
  writes_->resolve(applied.origin->sequence);
}

// Writes of the former admission that haven't been applied up to this entry never will be.
void Requests::follow_origin(Effects& out) {
  if (std::exchange(origin_, node_.origin()) == node_.origin()) return;
  while (const std::optional<PendingWrite> write = writes_->take_expired(Instant::never()))
    refuse_write(write->request,
                 write->stage == PendingWrite::Stage::kLong ? Outcome::kMaybeApplied : Outcome::kNoLeader,
                 write->stage == PendingWrite::Stage::kLong, out);
}

void Requests::end_transfer(Now now, Effects& out) {
  const auto postponed = std::exchange(postponed_, {});
  postponed_bytes_ = 0;
  if (!raft_.is_leader()) return;  // the other nodes send their writes to the new leader
  node_.known_leader.clear();      // so that follow_leader() proposes this node's own writes again
  // If one is refused, the other node sends it again.
  for (const auto& [command, charge] : postponed) (void)propose(now, command, charge, out);
}

void Requests::follow_leader(Now now, Effects& out) {
  const NodeId& leader = raft_.leader();
  if (leader == node_.known_leader && raft_.term() == node_.known_term) return;
  node_.known_term = raft_.term();
  node_.leader_known_since = now.mono;
  reads_.drop_request();
  to_forward_.clear();
  to_forward_bytes_ = 0;
  if (leader.empty()) {
    if (!node_.known_leader.empty()) out.emplace_back(Notice{NoticeKind::kLeaderLost, "no leader is known"});
    node_.known_leader.clear();
    return;
  }
  out.emplace_back(Notice{raft_.is_leader() ? NoticeKind::kRole : NoticeKind::kLeaderKnown,
                          raft_.is_leader()
                              ? "leads term " + std::to_string(node_.known_term.value)
                              : "follows " + leader + " in term " + std::to_string(node_.known_term.value)});
  node_.known_leader = leader;
  if (!MUTANT(kForgetPendingWrites))
    writes_->for_each([&](PendingWrite& write) { (void)send_write(now, write, out); });
}

// Why this node, which leads, didn't append the write to its log. nullopt if it did, if it is transferring
// leadership, or if another node leads.
std::optional<Outcome> Requests::send_write(Now now, PendingWrite& write, Effects& out) {
  if (write.stage != PendingWrite::Stage::kOrdinary) return std::nullopt;
  write.sent_at = now.mono;
  write.is_repeated = write.sent;
  if (raft_.is_leader()) {
    const std::optional<Outcome> refused = propose(now, write.command, write.charge, out);
    if (refused) return refused == Outcome::kNoLeader ? std::nullopt : refused;
    write.sent = true;
    write.proposed_in = raft_.term();
  } else if (node_.links.contains(node_.known_leader)) {  // otherwise it is sent when the link comes up
    write.sent = true;
    forward(write.command, out);
  }
  return std::nullopt;
}

void Requests::forward(const Blob& command, Effects& out) {
  to_forward_.push_back(command);
  to_forward_bytes_ += command.size();
  const bool is_full =
      to_forward_.size() == limits::kForwardedWritesMax || to_forward_bytes_ >= limits::kAppendBytesMax;
  if (is_full || !boot_.waits_for_flush) send_forwarded(out);
}

void Requests::send_forwarded(Effects& out) {
  if (to_forward_.empty()) return;
  to_forward_bytes_ = 0;
  node_.send(node_.known_leader, ForwardWrites{std::exchange(to_forward_, {})}, out);
}

void Requests::flush(Now now, Effects& out) {
  // A timer may have begun an election in this very step.
  follow_leader(now, out);
  send_forwarded(out);
  ask_for_index(now, out);
}

void Requests::ask_for_indexes(Now now, Effects& out) {
  for (const ReadTicket& failed : raft_.take_failed_reads()) {
    if (failed.peer.empty() && failed.ticket == reads_.ticket()) reads_.drop_request();
  }
  if (!boot_.waits_for_flush || reads_.asked()) ask_for_index(now, out);
  for (const ReadReady& ready : raft_.take_ready_reads()) {
    if (ready.ticket.peer.empty()) {
      reads_.answered(now.mono, ready.ticket.ticket, ready.index);
    } else {
      node_.send(ready.ticket.peer, ReadIndexResponse{ready.ticket.ticket, ready.index}, out);
    }
  }
}

bool Requests::has_way_to_ask() const {
  return !node_.known_leader.empty() &&
         (raft_.is_leader() ? raft_.has_room_for_read() : node_.links.contains(node_.known_leader));
}

void Requests::ask_for_index(Now now, Effects& out) {
  if (now.mono < reads_.next_request() || !has_way_to_ask()) return;
  if (raft_.is_leader()) {
    raft_.request_read(now, {NodeId{}, reads_.ask(now.mono)}, out);
  } else {
    node_.send(node_.known_leader, ReadIndexRequest{reads_.ask(now.mono)}, out);
  }
}

std::optional<Instant> Requests::fresh_as_of() const {
  const Freshness& freshness = raft_.freshness();
  return std::max(bounded_.as_of(), freshness.ever() ? std::optional(freshness.as_of()) : std::nullopt);
}

Instant Requests::next_refresh() const {
  return reads_.has_room() ? bounded_.next_refresh(fresh_as_of().value_or(Instant{})) : Instant::never();
}

void Requests::keep_fresh(Now now) {
  if (now.mono < next_refresh()) return;
  bounded_.refresh_begins(now.mono);
  reads_.add(
      {kRefresh, ReachedQuery{}, Consistency::kLinearizable, {}, now.mono + limits::kBoundedReadPatience});
}

void Requests::serve_reads(Now now, Effects& out) {
  if (releases_ != store_.releases()) follow_releases(now, out);
  while (std::optional<ClientRead> read = reads_.take_ready(store_.applied()))
    serve_read(now, std::move(*read), out);
}

void Requests::serve_read(Now now, ClientRead&& read, Effects& out) {
  if (read.request == kRefresh) return bounded_.refresh_ends(true);
  if (is_held(read)) {
    read.replicates_since.reset();
    if (held_reads_.size() < limits::kReadsInFlightMax) return held_reads_.push_back(std::move(read));
    return refuse_read(read.request, ReadFailure::kBusy, store_.applied(), out);
  }
  ReadResult result = answer(read.query);
  result.lease_ms = raft_.lease_ms(now);
  result.delays.replication = now.mono - read.replicates_since.value_or(now.mono);
  if (read.consistency == Consistency::kStale) {
    if (const std::optional<Instant> as_of = fresh_as_of()) result.staleness = now.mono - *as_of;
  }
  out.emplace_back(Reply{read.request, std::move(result), PersistId{}});
}

ReadResult Requests::answer(const Query& query) const {
  ReadResult result;
  result.revision = store_.applied();
  if (const auto* get = std::get_if<GetQuery>(&query)) {
    if (const std::optional<KeyView> one = store_.get(get->ns, get->key)) result.record = one->record();
  } else if (std::holds_alternative<HistoryQuery>(query)) {
    result.history = store_.history();
  }
  return result;
}

void Requests::retry_and_expire(Now now, Effects& out) {
  for (ClientWrite& piece : scripts_.take_pieces(now)) on_write(now, piece, out);
  report_delays(now, out);
  retry_lost(now, out);
  expire(now, out);
  times_.follow(raft_, store_.applied(), now.mono);
}

void Requests::retry_lost(Now now, Effects& out) {
  const bool waits = writes_->size() > 0 || reads_.size() > 0;
  if (waits && next_retry_ == Instant::never()) next_retry_ = now.mono + limits::kReadRetry;
  if (now.mono < next_retry_) return;
  next_retry_ = waits ? now.mono + limits::kReadRetry : Instant::never();
  if (reads_.asked() && now.mono - reads_.asked_at() >= limits::kReadRetry && !raft_.is_leader()) {
    if (node_.links.contains(node_.known_leader)) {
      node_.send(node_.known_leader, ReadIndexRequest{reads_.ask_again(now.mono)}, out);
    } else {
      reads_.drop_request();
    }
  }
  if (node_.known_leader.empty() || MUTANT(kForgetPendingWrites)) return;
  writes_->for_each([&](PendingWrite& write) {
    const bool in_own_log = raft_.is_leader() && write.proposed_in == raft_.term();
    if (in_own_log) return;
    // Links keep their order. If the leader has received a later answer to its heartbeats, which freshness()
    // shows, then the write is no longer on its way.
    const bool is_lost = now.mono - write.sent_at >= limits::kForwardRetry &&
                         (raft_.freshness().as_of() > write.sent_at || MUTANT(kResendOnTime));
    if (is_lost || BUGGIFY(kForwardAgain)) (void)send_write(now, write, out);
  });
}

void Requests::expire(Now now, Effects& out) {
  expire_held(now, out);
  while (const std::optional<PendingWrite> write = writes_->take_expired(now.mono)) {
    const bool is_busy = write->stage == PendingWrite::Stage::kHeldBack && !node_.has_no_leader(now);
    const Outcome unsent = is_busy ? Outcome::kBusy : Outcome::kNoLeader;
    refuse_write(write->request, write->sent ? Outcome::kMaybeApplied : unsent, write->sent, out);
  }
  // A removed node still receives the log for a while and sees its writes in it, but no leader answers its
  // reads.
  const Instant until = node_.stops ? Instant::never() : now.mono;
  while (std::optional<PendingReads::Expired> expired = reads_.take_expired(until)) {
    if (expired->read.request == kRefresh) {
      bounded_.refresh_ends(false);
      continue;
    }
    const bool revision_missing = expired->has_index && expired->read.min_revision > store_.applied();
    const ReadFailure failure = revision_missing                            ? ReadFailure::kRevisionNotReached
                                : expired->read.max_staleness               ? ReadFailure::kTooStale
                                : node_.known_leader.empty() || node_.stops ? ReadFailure::kNoLeader
                                                                            : ReadFailure::kTimeout;
    refuse_read(expired->read.request, failure, store_.applied(), out);
  }
}

void Requests::refuse_read(RequestId request, ReadFailure failure, Index revision, Effects& out) {
  ReadResult result;
  result.failure = failure;
  result.revision = revision;
  out.emplace_back(Reply{request, std::move(result), PersistId{}});
}

void Requests::refuse_write(RequestId request, Outcome outcome, bool maybe_applied, Effects& out) {
  WriteResult result;
  result.outcome = outcome;
  result.maybe_applied = maybe_applied;
  result.revision = store_.applied();
  out.emplace_back(Reply{request, std::move(result), PersistId{}});
}

}  // namespace patronus
