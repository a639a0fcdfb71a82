// A checkpoint that is not published yet. Its rows may come in any order. They wait in a sorted buffer, from
// which each step writes those that can continue the current run; if there are none, another run begins. So
// rows that come mostly in order make one run, however many they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/state/rows.h"
#include "io/storage/checkpoint/checkpoint_folds.h"
#include "io/storage/checkpoint/checkpoint_runs.h"

namespace patronus {

class CheckpointDraft {
 public:
  using Rows = std::map<std::string, std::optional<RowValue>>;

  // How far the rows are written.
  struct Progress {
    std::vector<SortedRun> runs;      // the oldest first
    std::optional<RunWriter> writer;  // the writer of the last run
    std::string last_key;
    std::optional<LiveBytes> live;  // of the store with these runs
    size_t rows = 0;                // rows written in the last step
  };

  // A later row replaces an earlier one with the same key.
  void add(std::vector<Row>&& rows);
  // The memory of the rows that are not written.
  size_t waiting_bytes() const { return waiting_bytes_; }

  // Writes the next rows: all, if waiting_bytes() is at most kRunStepBytes. New runs take their ids from
  // `next_id`. `live` is that of the published runs. Nothing changes here until confirm().
  [[nodiscard]] Progress write_step(RunBlocks& blocks, const LiveBytes& live, uint64_t& next_id) const;
  // Call it once the transaction of write_step() is committed. Drops the written rows from the buffer.
  void confirm(Progress&& progress);

 private:
  Rows waiting_;
  size_t waiting_bytes_ = 0;
  Progress progress_;
};

}  // namespace patronus
