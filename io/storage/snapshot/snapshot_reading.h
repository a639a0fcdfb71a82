// Reads a snapshot file from start to end for a restore into the running cluster, a bounded part in each
// call. The first pass checks the content and that it matches the name. The second one returns the rows.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "io/storage/snapshot/restore_source.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {

class SnapshotReading {
 public:
  // Returns the bytes at `offset`, none at the end of the file, or why they can't be read.
  using ReadAt = std::function<Result<std::string>(uint64_t offset, size_t bytes_max)>;

  // `piece_rows_max`: maximum number of rows in a piece.
  explicit SnapshotReading(size_t piece_rows_max = limits::kStagedPieceRowsMax)
      : piece_rows_max_(piece_rows_max) {}

  // Fills in the answer to a query kCheck or kRows.
  void answer(const SnapshotQuery& query, const ReadAt& read, SnapshotAnswer& out);

 private:
  // The next piece. Returns nullopt at the end, after an error, which is then in `out`, or if a bounded part
  // of the file has not completed one: a selection may skip gigabytes.
  std::optional<RestoreSource::Piece> read_piece(const ReadAt& read, SnapshotAnswer& out);
  // Reads `bytes_max` bytes, or to the end. Returns false after an error, which is then in `out`.
  bool go_on(const ReadAt& read, size_t bytes_max, SnapshotAnswer& out);

  size_t piece_rows_max_;
  SnapshotTask task_ = SnapshotTask::kList;
  std::string id_;
  std::unique_ptr<RestoreSource> source_;
  uint64_t at_ = 0;
  bool at_end_ = false;
  std::optional<RestoreSource::Piece> next_;  // read ahead
};

}  // namespace patronus
