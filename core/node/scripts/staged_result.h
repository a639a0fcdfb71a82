// A script's calls and reply that are too large for one entry, while they are written to the log in pieces
// (core/state/long_writes).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/state/long_writes/staged_requests.h"

namespace patronus::scripts {

class StagedResult {
 public:
  // `id` must be one that no other staged request has.
  StagedResult(const std::string& application, uint64_t id, const redis::Unit& unit, Instant now);

  // Returns the next piece to propose; nullopt if all are sent or enough are in flight. `state` shows which
  // pieces have been applied.
  [[nodiscard]] std::optional<StagePieceOp> take_piece(const StagedRequests& state, Instant now);
  [[nodiscard]] bool is_complete(const StagedRequests& state) const { return state.bytes_of(id_) == bytes_; }
  // If no further piece is applied by this time, a piece was refused or finds no space.
  [[nodiscard]] Instant deadline() const { return deadline_; }
  void name_in(RedisOp& op) const { pieces_.name_in(op); }

 private:
  UnitPieces pieces_;
  uint64_t id_;
  size_t bytes_;
  size_t last_offset_ = 0;  // of the piece that was taken last
  size_t taken_ = 0;        // bytes
  size_t arrived_ = 0;
  Instant deadline_;
};

}  // namespace patronus::scripts
