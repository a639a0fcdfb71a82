// The bytes of large requests, from their first piece until an entry runs them or they are abandoned. They
// have a limit of their own, and don't count in the quota: a full cluster must still take a large deletion.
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
  uint32_t bytes = 0;  // so far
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
  // Gives the operation the unit without its bytes, and the name of the pieces.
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

  // False for a first piece that must wait. An application may take as much as it leaves to the others.
  [[nodiscard]] bool has_room_for(const StagePieceOp& op) const;
  WriteResult apply(const StagePieceOp& op, Index, const Stamp& stamp);
  // The unit of an operation that names a staged request; nullopt unless all of it is there.
  [[nodiscard]] std::optional<redis::Unit> unit_of(const RedisOp& op) const;
  // Nothing happens if it is unknown, or of another application.
  void drop(std::string_view application, uint64_t request);
  // Drops one that is abandoned.
  void expire(const Stamp& stamp);
  [[nodiscard]] std::optional<NextExpiry> next_expiry() const;

  // How many bytes of the request are there.
  [[nodiscard]] size_t bytes_of(uint64_t request) const {
    const StagedRequest* known = requests_.find(request);
    return known != nullptr ? known->bytes : 0;
  }
  [[nodiscard]] size_t count() const { return requests_.size(); }
  // Of all requests once they are complete.
  [[nodiscard]] size_t announced_bytes() const;
  [[nodiscard]] size_t bytes() const { return pieces_.bytes(); }
  // How many this process has dropped. It is not part of the state.
  [[nodiscard]] uint64_t dropped() const { return dropped_; }

  bool load(uint64_t id, StagedRequest request, const Loading&);
  bool load(const std::string& name, Blob piece, const Loading&);

 private:
  RowTable<RowKind::kStagedRequest, std::map<uint64_t, StagedRequest>> requests_;
  RowTable<RowKind::kRequestPiece, std::map<std::string, Blob>> pieces_;  // by request and offset
  uint64_t dropped_ = 0;
};

}  // namespace patronus
