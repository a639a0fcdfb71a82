// The log's format on disk. Segments have a fixed size and are filled with zeros before use. Each one begins
// with a header; batches follow. A batch is written with one write and one fdatasync. The next one begins
// only after that sync, so only the last batch can be torn.
//
// - Segment header (512 bytes): magic, format, incarnation, number, sequence and chain of its first batch,
//   CRC-32C.
// - Batch header (32 bytes): magic, payload length, sequence, chain before it, CRCs of payload and header.
// - Payload: records (hard state, disk epochs, entry), padded to 8 bytes.
//
// The CRC of a batch header is seeded with the incarnation, which no client knows, so a client's value can't
// look like a batch. The chain is a running hash of all batches, so a missing one is detected. The first
// batch of a segment repeats the hard state. With that and the header, a segment needs none before it, and
// older ones can be removed once their entries aren't needed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/raft/output.h"

namespace patronus::wal {

inline constexpr uint32_t kFormat = 1;
// The first release wrote formats 2 and 3. The next one is 4.
[[nodiscard]] constexpr bool is_of_first_release(uint32_t format) { return format == 2 || format == 3; }
inline constexpr size_t kBatchHeaderBytes = 32;
inline constexpr size_t kAlignment = 8;
// The maximum size of a hard state in a batch.
inline constexpr size_t kHardRecordBytesMax =
    1 + 8 + 4 + limits::kNodeIdBytesMax + 16 + 8 + 1 + 4 + limits::kUserRecordBytesMax;

// Where the next batch goes.
struct Position {
  uint64_t segment = 1;
  uint64_t offset = 0;
  uint64_t sequence = 1;
  uint64_t chain = 0;

  friend bool operator==(const Position&, const Position&) = default;
};

// Where the first batch of a new data directory goes.
[[nodiscard]] Position first_position(Incarnation incarnation);

// The header of a segment that begins at `start`; it is kWalSegmentHeaderBytes long.
[[nodiscard]] std::string segment_header(Incarnation incarnation, const Position& start);
struct SegmentHeader {
  Incarnation incarnation;
  Position start;  // of its first batch
};
// Returns nullopt if the header is damaged or its format unknown.
[[nodiscard]] std::optional<SegmentHeader> read_segment_header(std::string_view bytes);

// The segment's format if a newer version of patronusd wrote it, else nullopt.
[[nodiscard]] std::optional<uint32_t> newer_format(std::string_view bytes);

// Write `bytes` at `offset` of `segment`, then call fdatasync once.
struct Write {
  uint64_t segment = 0;
  uint64_t offset = 0;
  // Set for the first write to a segment: where it begins.
  std::optional<Position> new_segment;
  std::string bytes;
  PersistId through;  // the last Persist in it
  Index last_entry;   // the highest index of an entry in it
};

// Encodes what consensus wants to persist.
class Encoder {
 public:
  // `segment_bytes` is the size of a segment; every batch must fit. Only the simulator uses a smaller one.
  // `hard` is what recovery found.
  Encoder(Incarnation incarnation, Position position, size_t segment_bytes, HardState hard)
      : incarnation_(incarnation),
        position_(position),
        segment_bytes_(segment_bytes),
        hard_(std::move(hard)) {}

  // Encodes all of them as one batch. Their size (see batch_bytes) plus a hard state must be at most
  // kWalBatchBytesMax.
  [[nodiscard]] Write encode(std::span<const Persist> persists);
  const Position& position() const { return position_; }

 private:
  Incarnation incarnation_;
  Position position_;
  size_t segment_bytes_;
  HardState hard_;  // after the batches written so far
};

// The size of a Persist in a batch.
[[nodiscard]] size_t batch_bytes(const Persist& persist);

// A valid batch in a segment.
struct BatchView {
  uint64_t sequence = 0;
  uint64_t chain_before = 0;
  std::string_view payload;
  size_t bytes = 0;  // including header and padding
  uint64_t chain_after = 0;
};
// Returns nullopt if no complete, valid batch begins at `offset`.
[[nodiscard]] std::optional<BatchView> read_batch(std::string_view segment, size_t offset,
                                                  Incarnation incarnation);

// kEpochs belongs to the kHardState before it.
enum class RecordKind : uint8_t { kHardState = 1, kEntry = 2, kEpochs = 3 };

}  // namespace patronus::wal
