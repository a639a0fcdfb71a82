// The format of a snapshot: its position in the log, then the rows of the state in order, then their number.
// Rows are in blocks with a checksum each; a row never spans blocks.
//
// - Head: magic, format, length, base (with the configuration and so the cluster), the state's hash, in
//   format 2 the cluster's version, CRC-32C of all that.
// - Block: length of the rows (not 0), their number, their CRC-32C, then the key and value of each row, both
//   with their length.
// - End: 0, number of all rows, hash of all bytes before.
//
// The hash is a chain of XXH64 over head and blocks. Together with the index it identifies the snapshot. It
// detects accidental damage only; the links between nodes authenticate what they carry.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/snapshot/snapshot.h"
#include "core/state/checkpoint.h"

namespace patronus::snapshot {

// Encodes rows. Buffers at most one block.
class Encoder {
 public:
  // The state must not be empty. Appends the head to `out`.
  Encoder(const CheckpointEnd& of, std::string& out);
  // Rows must come in ascending order of their keys. Appends complete blocks to `out`.
  void add(std::string_view key, std::string_view value, std::string& out);
  void finish(std::string& out);
  // Valid after finish().
  Snapshot snapshot() const { return {index_, hash_, bytes_}; }

 private:
  void close_block(std::string& out);
  void put(std::string_view piece, std::string& out);

  Index index_;
  std::string block_;
  uint32_t block_rows_ = 0;
  uint64_t rows_ = 0;
  uint64_t hash_ = 0;
  uint64_t bytes_ = 0;
};

// Decodes rows. The input may be anything. Rows are passed on only after the checksum of their block was
// verified.
class Decoder {
 public:
  // Called with each row. If it fails, decoding ends.
  using Row = std::function<Result<>(std::string_view key, std::string_view value)>;
  explicit Decoder(Row row) : row_(std::move(row)) {}

  // The next bytes, in pieces of any size. After an error it must not be called again.
  Result<> feed(std::string_view bytes);
  // Call it after the last bytes. Fails unless they were a complete snapshot.
  Result<> finish() const;

  // The snapshot's position and hash, once the head has been read. It always has a configuration.
  const std::optional<CheckpointEnd>& end() const { return end_; }
  // Valid after finish().
  Snapshot snapshot() const { return {end_->base.index, hash_, bytes_}; }
  uint64_t rows() const { return rows_; }

 private:
  // These remove complete data from the front of held_. They return false if more is needed or on a fault.
  bool take_head();
  bool take_block();
  Result<> take_rows(std::string_view rows, uint32_t count);
  void chain(size_t bytes);

  Row row_;
  std::string held_;
  std::optional<CheckpointEnd> end_;
  uint64_t rows_ = 0;
  uint64_t hash_ = 0;
  uint64_t bytes_ = 0;
  bool ended_ = false;
  Result<> read_;
};

}  // namespace patronus::snapshot
