// How the state is written to the checkpoint store on disk.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/protocol.h"
#include "core/raft/base.h"
#include "core/state/rows.h"

namespace patronus {

// What a complete checkpoint contains. The checkpoint store writes this in the same transaction as the rows.
struct CheckpointEnd {
  Base base;
  uint64_t state_hash = 0;
  protocol::Version version = protocol::kOldest;  // of the cluster; earlier programs can't read the rows

  friend bool operator==(const CheckpointEnd&, const CheckpointEnd&) = default;
};
// From version 2 on, the cluster's version follows the hash. The files then have another format number, so
// that programs of version 1 refuse them instead of taking them for damaged.
inline void encode(Writer& out, const CheckpointEnd& end) {
  encode(out, end.base);
  out.u64(end.state_hash);
  out.u16(end.version);
}
[[nodiscard]] inline CheckpointEnd decode_checkpoint_end(Reader& in, bool has_version) {
  CheckpointEnd end;
  end.base = decode_base(in);
  end.state_hash = in.u64();
  if (has_version) end.version = in.u16();
  if (has_version && end.version < protocol::kOldest) in.fail();
  return end;
}

// A piece of a checkpoint: rows that changed since the last one. All pieces up to the one with `end` are one
// transaction. The answer is CheckpointTaken; the next piece follows only after it.
struct Checkpoint {
  std::vector<Row> rows;
  std::optional<CheckpointEnd> end;
  bool all = false;        // in the first piece: the rows that follow are all that there are
  bool is_urgent = false;  // something waits for this checkpoint, so it must not be slowed down
};

}  // namespace patronus
