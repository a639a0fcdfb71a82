// The older part of a log, which is only on disk. It is committed, so it never changes. Memory has a short
// description of it, and the few entries that were read back for somebody who lacks them.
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
  // These take an index from base() to last(). The bytes are those of whole stretches.
  [[nodiscard]] Term term_at(Index index) const;
  [[nodiscard]] size_t bytes_after(Index index) const;

  // Adds the next entries. They join the last stretch if that has their term, and less than `joined_max`.
  void add(const Stretch& next, size_t joined_max = 0);
  [[nodiscard]] const Stretch& first_stretch() const { return stretches_.front(); }
  void remove_first_stretch();

  // Keeps consecutive entries that were read from disk.
  void load(std::vector<Entry>&& entries);
  // Forgets those that contain none of these indexes.
  void unload_except(std::span<const Index> needed);
  // The loaded entries from this one on; empty if it isn't loaded.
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
