// Stores requests that are too large for one entry, from their first piece until an entry runs them or they
// are abandoned. They have their own limit and don't count in the quota: a full cluster must still accept a
// large deletion. A unit is one Redis command, script or transaction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "core/raft/entry.h"
#include "core/state/long_writes/long_ops.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/result.h"
#include "core/state/row_table.h"

namespace patronus {

struct StagedRequest {
  std::string application;
  uint32_t total_bytes = 0;
  uint32_t bytes = 0;  // received so far
  int64_t used_lease_ms = 0;

  void serialize(auto& ar) {
    ar(application, limits::kNamespaceBytesMax);
    ar(total_bytes);
    ar(bytes);
    ar.check(total_bytes <= limits::kStagedRequestBytesMax && bytes <= total_bytes);
    ar.time(used_lease_ms);
  }
  friend bool operator==(const StagedRequest&, const StagedRequest&) = default;
};

// Cuts a unit's commands and its script's reply into pieces.
class UnitPieces {
 public:
  // True if a unit with so many bytes of commands, or of a reply, needs pieces.
  [[nodiscard]] static bool are_needed(size_t bytes);

  UnitPieces(std::string application, uint64_t request, redis::Unit unit);

  [[nodiscard]] bool is_done() const { return offset_ == total_bytes(); }
  [[nodiscard]] StagePieceOp next();
  // Makes `op` refer to the staged pieces: it gets the unit without its bytes, and the request's id.
  void name_in(RedisOp& op) const;

 private:
  [[nodiscard]] std::string_view reply() const { return unit_.ran ? unit_.ran->reply.view() : ""; }
  [[nodiscard]] size_t total_bytes() const { return unit_.commands.size() + reply().size(); }

  std::string application_;
  uint64_t request_;
  redis::Unit unit_;
  size_t offset_ = 0;
};

class StagedRequests : public TableComponent<StagedRequests> {
 public:
  static auto tables(auto& staged) { return std::tie(staged.requests_, staged.pieces_); }

  // False for a first piece that must wait for space. With more than one request, an application may use only
  // as much space as it leaves free.
  [[nodiscard]] bool has_room_for(const StagePieceOp& op) const;
  WriteResult apply(const StagePieceOp& op, Index, const Stamp& stamp);
  // Reassembles the unit of an operation that refers to a staged request. Returns nullopt if any piece is
  // missing.
  [[nodiscard]] std::optional<redis::Unit> unit_of(const RedisOp& op) const;
  // Deletes a request. Does nothing if the request is unknown or belongs to another application.
  void drop(std::string_view application, uint64_t request);
  // Drops at most one request that has been idle for too long.
  void expire(const Stamp& stamp);
  [[nodiscard]] std::optional<NextExpiry> next_expiry() const;

  // How many bytes of the request have been staged.
  [[nodiscard]] size_t bytes_of(uint64_t request) const {
    const StagedRequest* known = requests_.find(request);
    return known != nullptr ? known->bytes : 0;
  }
  [[nodiscard]] size_t count() const { return requests_.size(); }
  // The total size that all staged requests will have when they are complete.
  [[nodiscard]] size_t announced_bytes() const;
  [[nodiscard]] size_t bytes() const { return pieces_.bytes(); }
  // How many requests this process has dropped. It is not part of the replicated state.
  [[nodiscard]] uint64_t dropped() const { return dropped_; }

  bool load(uint64_t id, StagedRequest request, const Loading&);
  bool load(const std::string& name, Blob piece, const Loading&);

 private:
  RowTable<RowKind::kStagedRequest, std::map<uint64_t, StagedRequest>> requests_;
  RowTable<RowKind::kRequestPiece, std::map<std::string, Blob>> pieces_;  // by request and offset
  uint64_t dropped_ = 0;
};

}  // namespace patronus
