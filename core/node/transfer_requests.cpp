#include "core/node/transfer_requests.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/buggify.h"
#include "core/node/limits.h"
#include "core/raft/leader_record.h"

namespace patronus {

void PendingTransfers::add(ClientTransfer client, const NodeId& leader, Term term, Instant now) {
  PATRONUS_ASSERT(has_room(), "the caller asks for room first");
  pending_.emplace(++ticket_, PendingTransfer{std::move(client), leader, term, now, now});
}

std::optional<uint64_t> PendingTransfers::take_due(const NodeId& leader, Term term, Instant now) {
  for (auto& [ticket, transfer] : pending_) {
    if (transfer.next_ask > now) continue;
    transfer.next_ask = now + limits::kTransferRetry;
    // A request that is satisfied only waits until the new leader's first entry is applied here.
    if (!transfer.is_satisfied_by(leader, term)) return ticket;
  }
  return std::nullopt;
}

std::optional<PendingTransfer> PendingTransfers::resolve(uint64_t ticket) {
  const auto at = pending_.find(ticket);
  if (at == pending_.end()) return std::nullopt;
  PendingTransfer transfer = std::move(at->second);
  pending_.erase(at);
  return transfer;
}

std::optional<PendingTransfer> PendingTransfers::take_satisfied(const NodeId& leader, Term term) {
  for (const auto& [ticket, transfer] : pending_) {
    if (transfer.is_satisfied_by(leader, term)) return resolve(ticket);
  }
  return std::nullopt;
}

std::optional<PendingTransfer> PendingTransfers::take_expired(Instant now) {
  for (const auto& [ticket, transfer] : pending_) {
    if (transfer.client.deadline <= now) return resolve(ticket);
  }
  return std::nullopt;
}

Instant PendingTransfers::deadline() const {
  Instant next = Instant::never();
  for (const auto& [ticket, transfer] : pending_)
    next = std::min({next, transfer.client.deadline, transfer.next_ask});
  return next;
}

TransferRequests::TransferRequests(NodeContext& node) : Duty(node) {
  if (const History past = store_.history(); !past.changes.empty()) {
    leader_ = past.changes.front().leader;
    leader_term_ = past.changes.front().term;
  }
}

void TransferRequests::leader_applied(const Entry& entry) {
  const std::optional<LeaderRecord> record = deserialized<LeaderRecord>(entry.payload.view());
  if (!record) return;
  if (!leader_.empty() && leader_ != record->leader) ++failovers_;
  leader_ = record->leader;
  leader_term_ = entry.term;
}

void TransferRequests::on_client(Now now, ClientTransfer& event, Effects& out) {
  const NodeId leader = node_.heard_leader(now);
  if (leader.empty() || !pending_.has_room() || BUGGIFY(kTransfersFull)) {
    TransferResult result;
    result.failure = leader.empty() ? TransferFailure::kNoLeader : TransferFailure::kBusy;
    out.emplace_back(Reply{event.request, std::move(result), PersistId{}});
    return;
  }
  out.emplace_back(Notice{NoticeKind::kOperator, event.by + " requested a leadership transfer from " +
                                                     leader + " to " +
                                                     (event.target.empty() ? "another node" : event.target)});
  pending_.add(std::move(event), leader, raft_.term(), now.mono);
}

void TransferRequests::answer(Now now, const PendingTransfer& transfer,
                              std::optional<TransferFailure> failure, Effects& out) {
  TransferResult result;
  result.failure = failure;
  result.old_leader = transfer.old_leader;
  result.took = now.mono - transfer.began;
  if (!failure) {
    result.new_leader = leader_;
    result.term = leader_term_;
  }
  out.emplace_back(Reply{transfer.client.request, std::move(result), PersistId{}});
}

void TransferRequests::step(Now now, Effects& out) {
  while (const auto met = pending_.take_satisfied(leader_, leader_term_))
    answer(now, *met, std::nullopt, out);
  const Instant until = node_.stops ? Instant::never() : now.mono;
  while (const auto expired = pending_.take_expired(until)) {
    answer(now, *expired,
           node_.heard_leader(now).empty() ? TransferFailure::kNoLeader : TransferFailure::kTimeout, out);
  }
  const NodeId& leader = raft_.leader();
  while (const std::optional<uint64_t> ticket = pending_.take_due(leader, raft_.term(), now.mono)) {
    const TransferRequest request{*ticket, pending_.at(*ticket).client.target, LeaderCause::kForced};
    if (raft_.is_leader()) {
      begin(now, NodeId{}, request, out);
    } else if (node_.links.contains(leader)) {
      node_.send(leader, request, out);
    }
  }
}

void TransferRequests::begin(Now now, const NodeId& from, const TransferRequest& request, Effects& out) {
  const std::optional<TransferFailure> obstacle = raft_.transfer_obstacle(now, request.target);
  if (!obstacle) {
    (void)raft_.transfer(now, request.target, request.cause, out);
  } else if (*obstacle == TransferFailure::kNotYet) {
    return;  // the node that asked will ask again
  } else if (from.empty()) {
    on_refused(now, {request.ticket, *obstacle}, out);
  } else {
    node_.send(from, TransferRefused{request.ticket, *obstacle}, out);
  }
}

// A late request that was meant for an earlier leader has no effect.
void TransferRequests::on_request(Now now, const PeerMessage& event, const TransferRequest& request,
                                  Effects& out) {
  if (raft_.is_leader() && event.message.term == raft_.term()) begin(now, event.from, request, out);
}

void TransferRequests::on_refused(Now now, const TransferRefused& refused, Effects& out) {
  if (const std::optional<PendingTransfer> transfer = pending_.resolve(refused.ticket))
    answer(now, *transfer, refused.why, out);
}

}  // namespace patronus
