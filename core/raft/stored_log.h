// The older part of a log, which is only on disk. It is committed, so it never changes. Memory has only its
// terms and sizes, and the few entries that were read back for a lagging member or the archive.
#pragma once

#include <cstddef>
#include <deque>
#include <span>
#include <vector>

#include "core/base/types.h"
#include "core/raft/entry.h"

namespace patronus {

class StoredLog {
 public:
  // Consecutive entries of one term. They are removed together.
  struct Stretch {
    Index last;
    Term term;
    size_t bytes = 0;
  };

  StoredLog() = default;
  // `base` is the entry before the first one.
  explicit StoredLog(EntryId base) : base_(base) {}

  [[nodiscard]] bool empty() const { return stretches_.empty(); }
  [[nodiscard]] Index base() const { return base_.index; }
  [[nodiscard]] Index last() const { return empty() ? base_.index : stretches_.back().last; }
  [[nodiscard]] size_t bytes() const { return bytes_; }
  // `index` must be from base() to last(). bytes_after() counts whole stretches, so it may be too high.
  [[nodiscard]] Term term_at(Index index) const;
  [[nodiscard]] size_t bytes_after(Index index) const;

  // Appends entries. They are merged into the last stretch if it has the same term and fewer than
  // `joined_max` bytes.
  void add(const Stretch& next, size_t joined_max = 0);
  [[nodiscard]] const Stretch& first_stretch() const { return stretches_.front(); }
  void remove_first_stretch();

  // Keeps consecutive entries that were read from disk.
  void load(std::vector<Entry>&& entries);
  // Drops the loaded ranges that contain none of these indexes.
  void unload_except(std::span<const Index> needed);
  // The consecutive loaded entries that begin at `first`; empty if that entry isn't loaded.
  [[nodiscard]] std::span<const Entry> loaded_from(Index first) const;
  [[nodiscard]] size_t loaded_bytes() const;
  [[nodiscard]] bool has_loaded() const { return !loaded_.empty(); }

 private:
  struct Loaded {
    std::vector<Entry> entries;  // never empty
    size_t bytes = 0;

    [[nodiscard]] bool has(Index index) const {
      return entries.front().index <= index && index <= entries.back().index;
    }
  };

  [[nodiscard]] std::deque<Stretch>::const_iterator stretch_of(Index index) const;

  EntryId base_;
  std::deque<Stretch> stretches_;
  size_t bytes_ = 0;
  std::vector<Loaded> loaded_;
};

}  // namespace patronus
