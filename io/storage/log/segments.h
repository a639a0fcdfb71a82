// Creates log segments. They are filled with zeros and synced before use. So the fdatasync of a batch has no
// file size and no extents to write, and a reader finds zeros after the last batch.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/wal/format.h"
#include "io/storage/file.h"

namespace patronus {

// The size of a segment's file. The simulator has smaller ones, but only for its own threads, so don't call
// this on a thread of a writer.
[[nodiscard]] inline size_t segment_bytes() { return CEILING(kSegmentBytes, limits::kWalSegmentBytes); }

// Creates a complete segment, zeros and header, and makes it and its directory entry durable.
Result<> create_segment(const std::string& directory, Incarnation incarnation, const wal::Position& start);

// Creates a segment in steps, under a temporary name. The file stays open, so switching to a prepared segment
// needs no new file descriptor.
class PreparedSegment {
 public:
  explicit PreparedSegment(std::string directory);

  // Does the next step. It starts only if the disk has space for the whole segment and `spare` bytes more. If
  // the disk fills up anyway, the partial file is removed, since others need the space more.
  Result<> work(uint64_t spare = 0);
  bool ready() const { return zeroed_ready_; }
  // Writes the header, gives the segment its final name and returns the open file. Requires ready(). After
  // this the next segment can be prepared.
  Result<File> take(Incarnation incarnation, const wal::Position& start);

 private:
  Error give_up(const Error& error);
  Result<> begin();

  std::string directory_;
  std::string temporary_;
  uint64_t bytes_;  // of a segment
  File file_;
  File directory_file_;  // to sync its entries; stays open
  uint64_t zeroed_ = 0;
  bool zeroed_ready_ = false;
};

}  // namespace patronus
