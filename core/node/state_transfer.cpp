#include "core/node/state_transfer.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/snapshot/limits.h"

namespace patronus {
namespace {

std::string described(const Snapshot& snapshot) {
  return "the snapshot at entry " + std::to_string(snapshot.index.value) + " (" +
         std::to_string(snapshot.bytes) + " bytes)";
}

// True if the member can do without a snapshot of `base`: it has the log up to there and lacks little,
// or it isn't this leader's any more.
bool continues_from_log(const Raft& raft, const NodeId& member, Index base, const LogRetention& retention) {
  const auto* leader = std::get_if<Leader>(&raft.role());
  if (leader == nullptr) return true;
  const auto at = leader->peers.find(member);
  if (at == leader->peers.end()) return true;
  // It isn't enough that the member has begun to catch up: entries that it still lacks must not be compacted.
  const Index match = at->second.progress.match();
  return match && match >= base && raft.log().bytes_after(match) <= retention.tail_bytes &&
         raft.log().last_index().value - match.value <= limits::kPromoteLagEntriesMax;
}

}  // namespace

std::vector<NodeId> members_without_snapshot(const Raft& raft, Now now) {
  std::vector<NodeId> members;
  const auto* leader = std::get_if<Leader>(&raft.role());
  if (leader == nullptr) return members;
  for (const auto& [id, peer] : leader->peers) {
    if (peer.progress.state() != ProgressState::kSnapshot) continue;
    const bool is_there =
        peer.contact.ever() && !raft.is_silent(now, id, peer) && !leader->departing.contains(id);
    if (is_there) members.push_back(id);
  }
  return members;
}

StateTransfer::StateTransfer(NodeContext& node, const Checkpointer& checkpointer, Now now)
    : Duty(node), checkpointer_(checkpointer) {
  if (boot_.state_refused) fetch_.abandon(now.mono + limits::kSnapshotRefusedPause);
}

void StateTransfer::step(Now now, Effects& out) {
  offer(now, out);
  fetch(now, out);
}

void StateTransfer::offer(Now now, Effects& out) {
  const Index base = raft_.log().stored_base();
  // A copy of a wrong state would count as a second opinion.
  const std::vector<NodeId> behind =
      node_.diverged_since ? std::vector<NodeId>() : members_without_snapshot(raft_, now);
  // If the checkpoint store still has the state of a lost cluster, members of the cluster that continues it
  // can't use it.
  const bool is_own = checkpointer_.durable() >= checkpoint_from_;
  if (!behind.empty() && is_own && offers_.begin_making(now.mono, base)) out.emplace_back(MakeSnapshot{});
  for (const NodeId& member : behind) {
    const std::optional<Snapshot> snapshot = offers_.offer_to(member, now.mono, base);
    if (snapshot) node_.send(member, OfferSnapshot{*snapshot}, out);
    if (snapshot && store_.replicas().all().contains(member)) offered_replicas_.insert(member);
  }
  for (const NodeId& member : offers_.waiting()) {
    // A replica is silent while it loads the snapshot, so it is forgotten until it has. It still needs the
    // entries after the snapshot then.
    const bool may_return = offered_replicas_.contains(member) && raft_.is_leader() &&
                            !std::get<Leader>(raft_.role()).peers.contains(member) &&
                            offers_.held_after(now.mono);
    if (may_return || !continues_from_log(raft_, member, base, boot_.retention)) continue;
    offers_.done(member);
    offered_replicas_.erase(member);
  }
  held_after_ = offers_.held_after(now.mono);
}

void StateTransfer::on_made(Now now, const SnapshotMade& event, Effects& out) {
  std::string text = event.snapshot ? "ready to send " + described(*event.snapshot) : event.failure;
  out.emplace_back(Notice{NoticeKind::kStateTransfer, std::move(text)});
  offers_.made(now.mono, event.snapshot);
}

void StateTransfer::on_fetch_part(Now now, const PeerMessage& event, const FetchPart& fetch, Effects& out) {
  offers_.fetched(fetch.snapshot, now.mono);
  out.emplace_back(SendPart{event.from, fetch.snapshot, fetch.offset});
}

// Only the leader of this term knows that this node needs compacted entries.
void StateTransfer::on_offer(Now now, const PeerMessage& event, const OfferSnapshot& offer, Effects& out) {
  if (event.from != raft_.leader() || event.message.term != raft_.term() || raft_.is_leader()) return;
  if (!fetch_.offered(offer.snapshot, event.from, store_.applied(), now.mono)) return;
  out.emplace_back(
      Notice{NoticeKind::kStateTransfer, "fetching " + described(offer.snapshot) + " from " + event.from});
}

void StateTransfer::on_part(Now now, const PeerMessage& event, SnapshotPart&& part, Effects& out) {
  if (!fetch_.under_way() || event.from != fetch_.source()) return;
  if (part.bytes.empty() && part.snapshot == fetch_.snapshot()) {
    out.emplace_back(
        Notice{NoticeKind::kStateTransfer, event.from + " no longer has the requested snapshot"});
    fetch_.abandon(now.mono);
  } else if (fetch_.arrived(part.snapshot, part.offset, part.bytes.size())) {
    out.emplace_back(WritePart{std::move(part)});
  }
}

void StateTransfer::on_kept(Now now, const PartWritten& event, Effects& out) {
  if (event.failure.empty()) {
    fetch_.kept(event.offset, now.mono);
    return;
  }
  out.emplace_back(Notice{NoticeKind::kStateTransfer, event.failure});
  fetch_.abandon(now.mono + limits::kSnapshotRetry);
}

void StateTransfer::fetch(Now now, Effects& out) {
  if (!fetch_.under_way()) return;
  if (fetch_.snapshot().index <= store_.applied() && !MUTANT(kFetchOlder)) {
    // This node has caught up by log entries meanwhile.
    fetch_.abandon(now.mono);
    return;
  }
  if (fetch_.is_whole()) {
    out.emplace_back(Notice{NoticeKind::kStateTransfer, "restarting from " + described(fetch_.snapshot())});
    out.emplace_back(InstallSnapshot{fetch_.snapshot()});
    fetch_.abandon(Instant::never());
    return;
  }
  for (const uint64_t offset : fetch_.due(now.mono))
    node_.send(fetch_.source(), FetchPart{fetch_.snapshot(), offset}, out);
}

}  // namespace patronus
