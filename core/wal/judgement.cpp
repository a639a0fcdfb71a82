#include "core/wal/judgement.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace patronus {
namespace {

std::string at(Index index) { return "entry " + std::to_string(index.value); }

Judgement judge_without_checkpoint(const wal::Recovered& recovered) {
  if (!recovered.extents.empty() && recovered.extents.first() > Index{1}) {
    return {BootVerdict::kGap,
            "the log starts at " + at(recovered.extents.first()) + " and no earlier checkpoint exists"};
  }
  const bool was_cut = !recovered.segments.empty() && recovered.segments.front().segment > 1;
  if (recovered.extents.empty() && was_cut)
    return {BootVerdict::kGap, "the log was compacted and no earlier checkpoint exists"};
  return {};
}

// Both exist and belong to the same data directory.
Judgement judge_together(const wal::Recovered& recovered, const Base& checkpoint_store) {
  if (recovered.hard.term < checkpoint_store.term) {
    return {BootVerdict::kCheckpointAhead, "the checkpoint has a later term than the log"};
  }
  if (recovered.extents.empty()) {
    // If the first segment isn't number 1, the whole log was compacted.
    if (recovered.segments.front().segment > 1) return {};
    return {BootVerdict::kCheckpointAhead,
            "the checkpoint is at " + at(checkpoint_store.index) + " but the log is empty"};
  }
  const Index first = recovered.extents.first();
  const Index last = recovered.extents.last();
  if (last < checkpoint_store.index) {
    return {BootVerdict::kCheckpointAhead,
            "the checkpoint is at " + at(checkpoint_store.index) + " but the log ends at " + at(last)};
  }
  if (first > checkpoint_store.index.next()) {
    return {BootVerdict::kGap,
            "the checkpoint ends at " + at(checkpoint_store.index) + " but the log starts at " + at(first)};
  }
  const Term term = first > checkpoint_store.index
                        ? std::min(recovered.extents.find(first)->term, checkpoint_store.term)
                        : recovered.extents.find(checkpoint_store.index)->term;
  if (term != checkpoint_store.term) {
    return {BootVerdict::kContradicts,
            "the log and the checkpoint disagree on " + at(checkpoint_store.index)};
  }
  return {};
}

}  // namespace

Judgement judge_boot(const wal::Recovered& recovered, const CheckpointOrigin& origin) {
  const Base& checkpoint_store = origin.base;
  if (!checkpoint_store.index) return judge_without_checkpoint(recovered);
  if (recovered.verdict == wal::Verdict::kEmpty) {
    return {BootVerdict::kCheckpointAhead,
            "the checkpoint is at " + at(checkpoint_store.index) + " but the log is missing"};
  }
  if (origin.incarnation != recovered.incarnation)
    return {BootVerdict::kCheckpointOfAnother,
            "the checkpoint and the log belong to different data directories"};
  Judgement judgement = judge_together(recovered, checkpoint_store);
  if (origin.installed && judgement.verdict != BootVerdict::kFits) return {BootVerdict::kLogLeftBehind, {}};
  return judgement;
}

wal::Write restart_log(const wal::Recovered& recovered, const Base& checkpoint_store, size_t segment_bytes) {
  HardState hard = recovered.hard;
  if (hard.term < checkpoint_store.term) {
    hard.term = checkpoint_store.term;
    hard.voted_for.clear();
  }
  if (MUTANT(kForgetPromises)) hard.voted_for.clear();
  wal::Position position = recovered.position;
  position.offset = segment_bytes;  // so that the batch begins a new segment
  if (!recovered.segments.empty())
    position.segment = std::max(position.segment, recovered.segments.back().segment);
  wal::Encoder encoder(recovered.incarnation, position, segment_bytes, hard);
  const Persist promises{PersistId{1}, hard, {}};
  return encoder.encode({&promises, 1});
}

std::vector<wal::Write> whole_log(Incarnation incarnation, const HardState& hard,
                                  std::span<const Entry> entries, size_t segment_bytes) {
  // As if its first segment had been compacted.
  wal::Position position = wal::first_position(incarnation);
  position.offset = segment_bytes;
  wal::Encoder encoder(incarnation, position, segment_bytes, hard);
  std::vector<wal::Write> writes;
  const auto add = [&](const Persist& one) { writes.push_back(encoder.encode({&one, 1})); };
  add({PersistId{1}, hard, {}});
  for (const Entry& entry : entries) add({PersistId{1}, std::nullopt, {entry}});
  return writes;
}

}  // namespace patronus
