// What trials write to a log, and what must be read of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/node/belonging/epoch_store.h"
#include "core/raft/output.h"
#include "core/wal/format.h"
#include "core/wal/recovery.h"
#include "sim/world/tape.h"

namespace patronus::sim {

inline constexpr Incarnation kLoggedDirectory{0x1234'5678'9abc};

// All that was ever written to a log, and what must be read of it.
class WrittenLog {
 public:
  struct Batch {
    wal::Write write;
    std::vector<Persist> persists;
  };

  explicit WrittenLog(Track& tape) : tape_(tape) {}

  // What a node wants to persist next. Now and then another leader replaces some entries.
  std::vector<Persist> next(uint32_t entry_bytes);
  void add(wal::Write&& write, std::vector<Persist>&& persists) {
    batches_.push_back({std::move(write), std::move(persists)});
  }
  const std::vector<Batch>& batches() const { return batches_; }
  // The entries that are left if only these batches are there.
  std::vector<Entry> entries(size_t from, size_t to) const;
  std::vector<Entry> entries_from_segment(uint64_t first) const;
  HardState hard(size_t to) const;
  std::vector<wal::SegmentInfo> segments_from(uint64_t first) const;
  // What was read otherwise than written; empty if nothing was. The log begins with segment `first`.
  std::string difference(const wal::Recovered& found, uint64_t first, const wal::Position& end) const;

 private:
  size_t first_of(uint64_t segment) const;

  Track& tape_;
  std::vector<Batch> batches_;
  HardState hard_;
  EpochRecord epochs_;
  uint64_t last_ = 0;
  PersistId id_;
};

}  // namespace patronus::sim
