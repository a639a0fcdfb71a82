// Where the log's entries are in its segments, so that they can be read back without the rest.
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

// Whole batches of one segment.
struct Place {
  uint64_t segment = 0;
  size_t begin = 0;
  size_t end = 0;

  friend bool operator==(const Place&, const Place&) = default;
};

// Consecutive entries of one term. Their place may have other records too.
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
  // An entry was written in this batch. It replaces any with its index, and all later ones.
  void add(const Entry& entry, const Place& batch);
  void forget_before(uint64_t segment);

  [[nodiscard]] const std::deque<Extent>& all() const { return all_; }
  [[nodiscard]] bool empty() const { return all_.empty(); }
  // These two need an entry.
  [[nodiscard]] Index first() const { return all_.front().first; }
  [[nodiscard]] Index last() const { return all_.back().last; }
  // Null if there is no such entry.
  [[nodiscard]] const Extent* find(Index index) const;

  // What a starting node leaves on disk: the entries before the extent that has `checkpointed`, except for
  // about `tail_bytes`. It needs the entries after StoredLog::last() in memory, or all if that is empty.
  [[nodiscard]] StoredLog stored_before(Index checkpointed, size_t tail_bytes) const;

 private:
  std::deque<Extent> all_;
};

// The entries, from the bytes of the extent's place. nullopt if those are damaged.
[[nodiscard]] std::optional<std::vector<Entry>> read_extent(const Extent& extent, std::string_view bytes,
                                                            Incarnation incarnation);

}  // namespace patronus::wal
