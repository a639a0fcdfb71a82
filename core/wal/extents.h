// An index of where the log's entries are in the WAL's segment files, so that some entries can be read back
// without scanning a whole segment. A batch is the records of one write to a segment.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/raft/entry.h"
#include "core/raft/stored_log.h"

namespace patronus::wal {

// A byte range of one segment that consists of whole batches.
struct Place {
  uint64_t segment = 0;
  size_t begin = 0;
  size_t end = 0;

  friend bool operator==(const Place&, const Place&) = default;
};

// Consecutive entries of one term. Their byte range may contain other records too.
struct Extent {
  Place place;
  Index first;
  Index last;
  Term term;
  size_t bytes = 0;  // of the entries, also of those that were replaced

  friend bool operator==(const Extent&, const Extent&) = default;
};

class Extents {
 public:
  // Records that an entry was written in this batch. It replaces the entry with the same index, and all later
  // entries.
  void add(const Entry& entry, const Place& batch);
  void forget_before(uint64_t segment);

  [[nodiscard]] const std::deque<Extent>& all() const { return all_; }
  [[nodiscard]] bool empty() const { return all_.empty(); }
  // These two must not be called while empty().
  [[nodiscard]] Index first() const { return all_.front().first; }
  [[nodiscard]] Index last() const { return all_.back().last; }
  // Null if there is no such entry.
  [[nodiscard]] const Extent* find(Index index) const;

  // The entries that a starting node need not load: those before the extent that contains `checkpointed`,
  // except for about the last `tail_bytes`. The node must load the entries after StoredLog::last(), or all
  // entries if the result is empty.
  [[nodiscard]] StoredLog stored_before(Index checkpointed, size_t tail_bytes) const;

 private:
  std::deque<Extent> all_;
};

// Decodes the extent's entries from the bytes of its range. Returns nullopt if the bytes are damaged.
[[nodiscard]] std::optional<std::vector<Entry>> read_extent(const Extent& extent, std::string_view bytes,
                                                            Incarnation incarnation);

}  // namespace patronus::wal
