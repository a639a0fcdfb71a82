#include "core/node/scripts/staged_result.h"

#include <chrono>

#include "core/base/limits.h"

namespace patronus::scripts {
namespace {

// Longer than kStagedRequestIdleMs, so abandoned requests that fill the staging space are dropped first.
constexpr Duration kPieceTimeout = std::chrono::milliseconds(limits::kStagedRequestIdleMs * 3 / 2);

}  // namespace

StagedResult::StagedResult(const std::string& application, uint64_t id, const redis::Unit& unit, Instant now)
    : pieces_(application, id, unit),
      id_(id),
      bytes_(unit.commands.size() + unit.ran->reply.size()),
      deadline_(now + kPieceTimeout) {}

std::optional<StagePieceOp> StagedResult::take_piece(const StagedRequests& state, Instant now) {
  if (const size_t arrived = state.bytes_of(id_); arrived > arrived_) {
    arrived_ = arrived;
    deadline_ = now + kPieceTimeout;
  }
  // At most two pieces are in flight. The first piece goes alone, since it may have to wait for space.
  if (pieces_.is_done() || arrived_ < last_offset_ || (arrived_ == 0 && taken_ > 0)) return std::nullopt;
  StagePieceOp piece = pieces_.next();
  last_offset_ = piece.offset;
  taken_ += piece.bytes.size();
  return piece;
}

}  // namespace patronus::scripts
