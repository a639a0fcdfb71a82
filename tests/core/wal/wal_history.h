// A simulated disk, and a random history of writes to the log on it.
#pragma once

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/epoch_store.h"
#include "core/wal/format.h"
#include "core/wal/recovery.h"

namespace patronus::wal::wal_history {

inline constexpr Incarnation kDirectory{0x1234567890abcdef};
inline constexpr size_t kSmallSegment = 4096;
inline constexpr size_t kSector = 512;

// Segments as in files: a header, the written batches, and zeros.
class Disk {
 public:
  void create(uint64_t segment) { create(Position{segment, limits::kWalSegmentHeaderBytes, 1, 0}); }
  void create(const Position& start) {
    std::string& bytes = segments_[start.segment];
    bytes = segment_header(kDirectory, start);
    bytes.resize(kSmallSegment, '\0');
  }
  void write(const Write& write) {
    if (write.new_segment) create(*write.new_segment);
    segments_[write.segment].replace(write.offset, write.bytes.size(), write.bytes);
  }
  // A crash during the write: each sector is written completely or not at all.
  void write_sectors(const Write& write, const std::vector<bool>& kept) {
    Disk whole = *this;
    whole.write(write);
    if (write.new_segment) create(*write.new_segment);
    for (size_t i = 0; i < kept.size(); ++i) {
      const size_t at = (write.offset / kSector + i) * kSector;
      if (kept[i]) segments_[write.segment].replace(at, kSector, whole.segments_[write.segment], at, kSector);
    }
  }
  static size_t sectors(const Write& write) {
    return (write.offset + write.bytes.size() - 1) / kSector - write.offset / kSector + 1;
  }
  // What open_log_directory() does after an interrupted write.
  void cut(const Position& position) {
    segments_.erase(segments_.upper_bound(position.segment), segments_.end());
    std::string& bytes = segments_[position.segment];
    std::fill(bytes.begin() + static_cast<std::ptrdiff_t>(position.offset), bytes.end(), '\0');
  }
  void remove(uint64_t segment) { segments_.erase(segment); }
  std::string& at(uint64_t segment) { return segments_[segment]; }
  uint64_t last() const { return segments_.rbegin()->first; }

  Recovered recovered() const {
    std::vector<SegmentBytes> views;
    for (const auto& [number, bytes] : segments_) views.push_back({number, bytes});
    return recover(views);
  }

 private:
  std::map<uint64_t, std::string> segments_;
};

// What recovery must return, in a simple form.
struct Kept {
  HardState hard;
  std::vector<Entry> entries;

  void take(const Persist& persist) {
    if (persist.hard) hard = *persist.hard;
    for (const Entry& entry : persist.entries) {
      entries.resize(entry.index.value - 1);
      entries.push_back(entry);
    }
  }
  bool is(const Recovered& recovered) const { return recovered.hard == hard && recovered.entries == entries; }
};

// A node's random history of valid writes, some of which replace the tail of the log.
class History {
 public:
  History() { disk.create(1); }

  Persist persist(std::string_view payload = {}) {
    Persist p;
    p.id = next_id_ = next_id_.next();
    HardState hard = kept.hard;
    if (*rc::gen::inRange(0, 3) == 0 || !hard.term) {
      hard.term = Term{hard.term.value + *rc::gen::inRange<uint64_t>(1, 3)};
      hard.voted_for = *rc::gen::element<std::string>("", "a", "b");
      hard.cluster_id = {{7, 8}};
      ++hard.boot;
      EpochRecord epochs;
      if (*rc::gen::inRange(0, 2) == 0) {
        epochs = {hard.boot, *rc::gen::arbitrary<bool>(), {hard.boot, 7}, {}};
        for (uint64_t i = *rc::gen::inRange<uint64_t>(0, 3); i > 0; --i)
          epochs.others.push_back({Incarnation{i}, hard.boot + i, 9 * i});
      }
      hard.record = encode_epochs(epochs);
      p.hard = hard;
    }
    // A given payload is that of the only entry.
    const uint64_t count = payload.empty() ? *rc::gen::inRange<uint64_t>(p.hard ? 0 : 1, 4) : 1;
    const bool rewrites = *rc::gen::inRange(0, 4) == 0;
    const uint64_t end = kept.entries.size() + 1;
    const uint64_t first = rewrites ? *rc::gen::inRange<uint64_t>(1, end + 1) : end;
    for (uint64_t i = 0; i < count; ++i) {
      const std::string value =
          payload.empty() ? std::string(*rc::gen::inRange<size_t>(0, 700), 'v') : std::string(payload);
      const EntryKind kind = p.hard && i == 0 ? EntryKind::kLeader : EntryKind::kCommand;
      const Stamp stamp{static_cast<int64_t>(first + i), static_cast<int64_t>(value.size())};
      p.entries.push_back({Index{first + i}, hard.term, kind, stamp, Blob(value)});
    }
    return p;
  }
  // The writes of one batch; each is valid after the one before.
  std::vector<Persist> batch() {
    std::vector<Persist> all;
    const Kept before = kept;
    const auto count = *rc::gen::inRange<size_t>(1, 3);
    for (size_t i = 0; i < count && size_of(all) < 1000; ++i) {
      all.push_back(persist());
      kept.take(all.back());
    }
    kept = before;
    return all;
  }
  Write encode(const std::vector<Persist>& persists) { return encoder.encode(persists); }
  Write write(const std::vector<Persist>& persists) {
    const Write done = encode(persists);
    disk.write(done);
    for (const Persist& p : persists) kept.take(p);
    writes.push_back(done);
    return done;
  }
  void write_some(size_t batches) {
    for (size_t i = 0; i < batches; ++i) write(batch());
  }

  Disk disk;
  Kept kept;
  Encoder encoder{kDirectory, first_position(kDirectory), kSmallSegment, HardState{}};
  std::vector<Write> writes;

 private:
  static size_t size_of(const std::vector<Persist>& all) {
    size_t bytes = 0;
    for (const Persist& p : all) bytes += batch_bytes(p);
    return bytes;
  }
  PersistId next_id_;
};

// Without the padding, which has no checksum and is never read.
inline size_t meant_bytes(const Write& write) {
  Reader in(std::string_view(write.bytes).substr(4));
  return kBatchHeaderBytes + in.u32();
}

}  // namespace patronus::wal::wal_history
