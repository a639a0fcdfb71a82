// Applies as many committed entries as fit into one turn of the event loop, and passes their results to the
// node's duties.
#include <algorithm>
#include <string>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/node.h"
#include "core/state/audit/audit.h"

namespace patronus {
namespace {

// Every node logs this, so that each log explains why keys changed without a write by a client.
void note_restored(const Store& store, Index at, Effects& out) {
  const std::optional<Restoration>& last = store.staging().last();
  if (!last || last->revision != at) return;
  const RestoreCounts& counts = last->counts;
  const std::string what = last->begun.selection.empty()
                               ? "keys, sites and policies"
                               : "the keys of " + selection_text(last->begun.selection);
  out.emplace_back(Notice{
      NoticeKind::kOperator,
      what + " were restored from the snapshot of revision " + std::to_string(last->begun.snapshot.value) +
          (last->by.empty() ? "" : " by user " + last->by) + ": " + std::to_string(counts.put) + " put, " +
          std::to_string(counts.deleted) + " deleted, " + std::to_string(counts.unchanged) + " unchanged, " +
          std::to_string(counts.sessions_ended) + " sessions revoked"});
}

}  // namespace

// If entries can be applied, the deadline is immediate; other pending events are handled first.
Instant Node::next_apply() const {
  const bool can_apply =
      store().applied() < raft().applicable() && !context_.is_stuck && !memory_.pauses_apply();
  return can_apply || store().has_chores() || unpaid_work_ > 0 ? Instant{} : Instant::never();
}

void Node::apply_committed(Now now, Effects& out) {
  while (store().has_chores() && !for_chores_.is_spent()) {
    const TurnBudget::Piece piece(for_chores_);
    context_.store.do_chore();
  }
  const bool careless = MUTANT(kApplyUndurable) || MUTANT(kCheckpointUndurable);
  const Index until = careless ? raft().commit() : raft().applicable();
  const Index last = BUGGIFY(kApplyOneEntry) ? std::min(until, store().applied().next()) : until;
  while (store().applied() < last && !for_applying_.is_spent() && !memory_.pauses_apply()) {
    const TurnBudget::Piece piece(for_applying_);
    const Entry& entry = raft().log().at(store().applied().next());
    if (undecodable_.stops_at(entry)) {
      // A node that can't apply the log can't serve clients, so it gives up leadership like a draining node.
      if (!std::exchange(context_.is_stuck, true)) {
        leadership_.follow_ability(now, out);
        out.emplace_back(Notice{NoticeKind::kOperator, undecodable_.needs_version()});
      }
      break;
    }
    if (!store().is_prepared_for(entry)) break;
    const bool has_long_writes = !store().long_writes().empty();
    const uint64_t releases = store().releases();
    apply(now, entry, out);
    // A long write has ended. Let reads and checkpoints run before the next long write begins.
    if (has_long_writes && store().releases() != releases) break;
  }
  context_.raft.set_applied(store().applied());
  context_.intake.hold_large_writes(unpaid_work_ > 0);
}

void Node::apply(Now now, const Entry& entry, Effects& out) {
  const ClusterId cluster = store().members().configuration().cluster_id;
  const protocol::Version version = store().version();
  const Stamp stamp = store().base().stamp;
  const uint64_t elements = store().kv().elements().changed();
  const Work work_before = store().meter().done();
  Applied applied = context_.store.apply(entry);
  applied.result.work.value = store().meter().done() - work_before;
  if (applied.result.work.value > TurnBudget::of_turn())
    unpaid_work_ = std::min(unpaid_work_ + applied.result.work.value, limits::kRedisWorkMax);
  context_.intake.applied(now.mono, entry.index, applied.result.work.value);
  if (cluster && store().members().configuration().cluster_id != cluster) {
    state_transfer_.cluster_began(entry.index);
    checkpointer_.hurry();
  }
  // A short entry can change many elements.
  checkpointer_.applied(
      entry.encoded_bytes() + (store().kv().elements().changed() - elements) * kElementOverheadBytes,
      now.mono);
  memory_.applied(applied.result.work.value);
  applied_work_ += applied.result.work.value;
  comparison_.applied(stamp);
  // Don't log entries again that are replayed after a restart: this node or another node has logged them
  // before.
  const bool is_new_entry = entry.index > last_index_at_start_;
  if (applied.audit_record && is_new_entry) {
    out.emplace_back(Notice{NoticeKind::kAudit, audit_text(*applied.audit_record, store().accounts()),
                            std::move(applied.x_request_id)});
  }
  if (store().version() != version && is_new_entry) {
    out.emplace_back(Notice{NoticeKind::kVersion,
                            "the cluster is now at version " + std::to_string(store().version()) +
                                "; nodes that don't support this version can no longer participate"});
  }
  if (applied.is_malformed && context_.malformed_entries++ == 0) {
    out.emplace_back(
        Notice{NoticeKind::kDivergence, "log entry " + std::to_string(entry.index.value) +
                                            " is malformed and is ignored by all nodes; further occurrences "
                                            "are counted in the metric patronus_malformed_entries_total"});
  }
  if (entry.kind == EntryKind::kLeader) transfer_requests_.leader_applied(entry);
  note_restored(store(), entry.index, out);
  if (!applied.news.empty()) out.emplace_back(Announce{std::move(applied.news)});
  requests_.applied(entry, std::move(applied), out);
}

}  // namespace patronus
