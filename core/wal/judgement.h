// Decides whether a node's log and its checkpoint store belong together. The node's state is the checkpoint
// plus the log after it. So the log must continue from the checkpoint and have the same history.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/raft/base.h"
#include "core/wal/recovery.h"

namespace patronus {

enum class BootVerdict : uint8_t {
  kFits,
  kLogLeftBehind,        // the store came from another node and the log doesn't match it: restart the log
  kCheckpointOfAnother,  // the store belongs to another data directory
  kCheckpointAhead,      // the store contains entries that the log has lost; votes may be lost too
  kGap,                  // entries between the checkpoint and the log are missing
  kContradicts,          // the store and the log have different entries at the same index
};

struct Judgement {
  BootVerdict verdict = BootVerdict::kFits;
  std::string reason;  // for people; empty for kFits and kLogLeftBehind
};

// The origin that a checkpoint store names; all zero if there is no store yet.
struct CheckpointOrigin {
  Incarnation incarnation;
  Base base;
  // It came from another node, and the log hasn't been matched to it yet.
  bool installed = false;
};

// `recovered` must not be corrupt. If it is empty, there must be no checkpoint store.
[[nodiscard]] Judgement judge_boot(const wal::Recovered& recovered, const CheckpointOrigin& checkpoint_store);

// Restarts a log that doesn't match an installed checkpoint store: in a segment after all existing ones, with
// only term and vote. All entries are dropped, also those after the checkpoint: they belong to another
// history, or judge_boot() would have accepted them. Do the returned write first, then remove the older
// segments in ascending order. A crash in between is harmless: the next start decides in the same way.
[[nodiscard]] wal::Write restart_log(const wal::Recovered& recovered, const Base& checkpoint_store,
                                     size_t segment_bytes);

// The writes of a whole log in an empty directory, beside an installed checkpoint store that the entries
// continue.
[[nodiscard]] std::vector<wal::Write> whole_log(Incarnation incarnation, const HardState& hard,
                                                std::span<const Entry> entries, size_t segment_bytes);

}  // namespace patronus
