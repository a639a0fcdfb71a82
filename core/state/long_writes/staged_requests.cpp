#include "core/state/long_writes/staged_requests.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/ceiling.h"

namespace patronus {
namespace {

std::string name_of_piece(uint64_t request, uint64_t offset) { return row_name(request) + row_name(offset); }

// A request reserves at least one piece, which also bounds the number of requests.
size_t space_for_request(size_t total_bytes) { return std::max(total_bytes, limits::kRequestPieceBytes); }

}  // namespace

bool UnitPieces::are_needed(size_t bytes) {
  return bytes > CEILING(kUnitBytes, limits::kRedisCommandBytesMax);
}

UnitPieces::UnitPieces(std::string application, uint64_t request, redis::Unit unit)
    : application_(std::move(application)), request_(request), unit_(std::move(unit)) {}

StagePieceOp UnitPieces::next() {
  const std::string_view commands = unit_.commands.view();
  const std::string_view rest =
      offset_ < commands.size() ? commands.substr(offset_) : reply().substr(offset_ - commands.size());
  const std::string_view bytes = rest.substr(0, CEILING(kUnitBytes, limits::kRequestPieceBytes));
  return {application_, request_, static_cast<uint32_t>(total_bytes()),
          static_cast<uint32_t>(std::exchange(offset_, offset_ + bytes.size())), Blob(std::string(bytes))};
}

void UnitPieces::name_in(RedisOp& op) const {
  redis::Unit head = unit_;
  head.commands = {};
  if (head.ran) head.ran->reply = {};
  op.units = {std::move(head)};
  op.allowance = 0;
  op.staged = request_;
  op.staged_reply_bytes = static_cast<uint32_t>(reply().size());
}

bool StagedRequests::has_room_for(const StagePieceOp& op) const {
  if (op.offset > 0 || requests_.contains(op.request)) return true;
  size_t own = 0;
  size_t all = space_for_request(op.total_bytes);
  for (const auto& [id, request] : requests_.rows()) {
    all += space_for_request(request.total_bytes);
    if (request.application == op.application) own += space_for_request(request.total_bytes);
  }
  if (own > 0) own += space_for_request(op.total_bytes);
  return all + own <= limits::kStagedRequestsBytesMax;
}

size_t StagedRequests::announced_bytes() const {
  size_t bytes = 0;
  for (const auto& [id, request] : requests_.rows()) bytes += request.total_bytes;
  return bytes;
}

WriteResult StagedRequests::apply(const StagePieceOp& op, Index, const Stamp& stamp) {
  const StagedRequest* known = requests_.find(op.request);
  StagedRequest request = known != nullptr ? *known : StagedRequest{op.application, op.total_bytes};
  if (request.application != op.application || request.total_bytes != op.total_bytes ||
      request.bytes != op.offset)
    return refused(Outcome::kNotFound);
  request.bytes += static_cast<uint32_t>(op.bytes.size());
  request.used_lease_ms = stamp.lease_ms;
  requests_.put(op.request, std::move(request));
  pieces_.put(name_of_piece(op.request, op.offset), op.bytes);
  return {};
}

std::optional<redis::Unit> StagedRequests::unit_of(const RedisOp& op) const {
  const StagedRequest* request = requests_.find(op.staged);
  if (request == nullptr || request->application != op.application ||
      request->bytes != request->total_bytes || op.staged_reply_bytes > request->bytes)
    return std::nullopt;
  const size_t commands_bytes = request->bytes - op.staged_reply_bytes;
  std::string commands;
  std::string reply;
  commands.reserve(commands_bytes);
  reply.reserve(op.staged_reply_bytes);
  while (commands.size() + reply.size() < request->bytes) {
    const Blob* piece = pieces_.find(name_of_piece(op.staged, commands.size() + reply.size()));
    if (piece == nullptr) return std::nullopt;
    const size_t of_commands = std::min(piece->size(), commands_bytes - commands.size());
    commands += piece->view().substr(0, of_commands);
    reply += piece->view().substr(of_commands);
  }
  redis::Unit unit = op.units.front();
  unit.commands = Blob(std::move(commands));
  if (unit.ran) unit.ran->reply = Blob(std::move(reply));
  return unit;
}

void StagedRequests::drop(std::string_view application, uint64_t request) {
  const StagedRequest* known = requests_.find(request);
  if (known == nullptr || known->application != application) return;
  requests_.erase(request);
  const std::string prefix = row_name(request);
  for (auto at = pieces_.rows().lower_bound(prefix);
       at != pieces_.rows().end() && at->first.starts_with(prefix);)
    pieces_.erase(std::string((at++)->first));
  PATRONUS_INVARIANT(requests_.size() > 0 || pieces_.size() == 0, "no piece outlives its request");
  ++dropped_;
}

void StagedRequests::expire(const Stamp& stamp) {
  const auto idle = std::ranges::find_if(requests_.rows(), [&](const auto& row) {
    return row.second.used_lease_ms + limits::kStagedRequestIdleMs <= stamp.lease_ms;
  });
  if (idle != requests_.rows().end()) drop(std::string(idle->second.application), idle->first);
}

std::optional<NextExpiry> StagedRequests::next_expiry() const {
  if (requests_.size() == 0) return std::nullopt;
  int64_t oldest_ms = limits::kStampMax;
  for (const auto& [id, request] : requests_.rows()) oldest_ms = std::min(oldest_ms, request.used_lease_ms);
  return NextExpiry{oldest_ms + limits::kStagedRequestIdleMs, requests_.size()};
}

bool StagedRequests::load(uint64_t id, StagedRequest request, const Loading&) {
  if (id == 0 || requests_.size() >= limits::kStagedRequestsBytesMax / limits::kRequestPieceBytes)
    return false;
  requests_.put(id, std::move(request));
  return true;
}

bool StagedRequests::load(const std::string& name, Blob piece, const Loading&) {
  if (name.size() != 2 * sizeof(uint64_t) || piece.empty() || piece.size() > limits::kRequestPieceBytes)
    return false;
  uint64_t id = 0;
  uint64_t offset = 0;
  read_name(std::string_view(name).substr(0, sizeof(uint64_t)), id);
  read_name(std::string_view(name).substr(sizeof(uint64_t)), offset);
  const StagedRequest* request = requests_.find(id);
  if (request == nullptr || offset > request->bytes || piece.size() > request->bytes - offset) return false;
  pieces_.put(name, std::move(piece));
  return true;
}

}  // namespace patronus
