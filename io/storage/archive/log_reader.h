// Reads the log of an archive in order. It skips duplicate segments, but falls back to a duplicate if a
// segment is damaged.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

class LogReader {
 public:
  // Earlier folders are not listed.
  LogReader(Archive& archive, uint64_t first_folder) : archive_(archive), first_folder_(first_folder) {}

  // Returns a segment that contains the entry `next`; nullopt at the end of the log. `next` must never
  // decrease between calls.
  Result<std::optional<Segment>> read(Index next);
  // If read() failed because of a gap: the first entry after the gap. Otherwise 0.
  Index resumes_at() const { return resumes_at_; }

 private:
  Result<std::optional<Segment>> read_listed(Index next);
  Result<> list_folders();
  Result<> list_next_folder(Index next);

  Archive& archive_;
  uint64_t first_folder_;
  std::optional<std::deque<uint64_t>> folders_;  // that are not listed yet
  std::set<SegmentName> segments_;
  Index resumes_at_;
};

}  // namespace patronus::archive
