// How the state is written to the checkpoint store on disk.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/raft/base.h"
#include "core/state/rows.h"

namespace patronus {

// What a complete checkpoint contains. The checkpoint store writes this in the same transaction as the rows.
struct CheckpointEnd {
  Base base;
  uint64_t state_hash = 0;

  friend bool operator==(const CheckpointEnd&, const CheckpointEnd&) = default;
};
// A piece of a checkpoint: rows that changed since the last one. All pieces up to the one with `end` are one
// transaction. The answer is CheckpointTaken; the next piece follows only after it.
struct Checkpoint {
  std::vector<Row> rows;
  std::optional<CheckpointEnd> end;
  bool all = false;        // in the first piece: the rows that follow are all that there are
  bool is_urgent = false;  // something waits for this checkpoint, so it must not be slowed down
};

}  // namespace patronus
