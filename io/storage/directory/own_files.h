// Notices that the files of a running node have disappeared, and writes them again from its memory. The
// kernel lets a process go on writing to a deleted file, so no write fails.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/node/event.h"
#include "core/raft/raft.h"
#include "core/state/store.h"
#include "core/wal/format.h"
#include "io/storage/volume.h"

namespace patronus {

class OwnFiles {
 public:
  OwnFiles(std::string directory, uint64_t first_segment, uint64_t last_segment);

  // The segments before this one are about to be removed.
  void cut(uint64_t first_kept) { first_segment_ = std::max(first_segment_, first_kept); }
  void wrote(uint64_t segment) { last_segment_ = segment; }
  // Reports a missing file. The result is empty if all log segments and the checkpoint store exist.
  [[nodiscard]] FilesLost look() const;

 private:
  [[nodiscard]] std::string missing() const;

  std::string directory_;
  Volume volume_;
  uint64_t first_segment_;
  uint64_t last_segment_;
};

// Encodes the node's Raft hard state and its entries after `applied` as a new write-ahead log.
[[nodiscard]] std::vector<wal::Write> log_in_memory(const Raft& raft, Index applied, size_t segment_bytes);

// Writes the files from which the node can restart with its identity and data, into a directory without a log
// or checkpoint store. No long write (a write that spans several entries) may be in progress. It can be
// retried after an error.
Result<> save_from_memory(const std::string& directory, const Raft& raft, const Store& store);

}  // namespace patronus
