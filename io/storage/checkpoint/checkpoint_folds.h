// Compaction of the checkpoint store, here called folding: merges sorted runs (checkpoint_runs.h) into one,
// so that replaced rows free their space and a reader has few runs to merge.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "io/storage/checkpoint/checkpoint_runs.h"

namespace patronus {

// Estimates how many bytes of the runs belong to rows that have not been replaced or deleted, without looking
// up any row. The stream of all appended rows gets marks at equal distances. A mark names the key of its row,
// and goes when that key is appended again.
class LiveBytes {
 public:
  // `bytes`: what the row takes, or 0 if it was deleted.
  void appended(std::string_view key, uint64_t bytes);
  uint64_t estimate() const { return marks_.size() * distance_; }

  void encode(Writer& out) const;
  [[nodiscard]] static LiveBytes decode(Reader& in);

 private:
  uint64_t distance_ = 256;
  uint64_t since_mark_ = 0;
  std::vector<uint32_t> marks_;  // checksums of keys, sorted
};

// The runs that make up a checkpoint.
struct RunSet {
  std::vector<SortedRun> runs;  // the oldest first; none is empty
  LiveBytes live;

  uint64_t bytes() const;
  // The first of the runs that should be folded with all later ones; nullopt if no fold is due.
  std::optional<size_t> first_to_fold(bool is_short_of_room) const;
};

// Moves the rows of some runs to a new one, in the order of their keys. That run takes their place in the
// order and shares no key with what is left of them. So the set holds the same rows after each step, and a
// fold can be given up at any time.
class Fold {
 public:
  // Folds the runs from `first` on into a run with this id.
  Fold(RunBlocks& blocks, const std::vector<SortedRun>& runs, size_t first, uint64_t id);

  // Moves the next rows. Call it once per transaction, with the store's runs, to which newer runs may have
  // been added. If the transaction fails, continue with a copy of this object from before the call.
  void step(RunBlocks& blocks, std::vector<SortedRun>& runs);
  bool is_done() const { return merge_.is_done(); }

 private:
  size_t first_;
  RunMerge merge_;
  RunWriter output_;
};

}  // namespace patronus
