// Restores a snapshot into a running cluster, as operations in the log. The snapshot's rows are staged beside
// the state piece by piece. Then one entry replaces the state's keys by them (core/state/restore/staging.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/types.h"

namespace patronus {

// The snapshot's keys of the namespace `from` replace the present keys of `to`.
struct RestoredNamespace {
  std::string from;
  std::string to;

  [[nodiscard]] bool is_copy() const { return from != to; }
  void serialize(auto& ar) {
    ar(from, limits::kNamespaceBytesMax);
    ar(to, limits::kNamespaceBytesMax);
  }
  friend bool operator==(const RestoredNamespace&, const RestoredNamespace&) = default;
};
// What a restore replaces. Empty: all namespaces, sites and policies.
using RestoreSelection = std::vector<RestoredNamespace>;

// Why these can't be restored together; nullopt if they can.
[[nodiscard]] std::optional<std::string> selection_fault(const RestoreSelection& selection);
// Such as "jobs, shop as shop-copy".
[[nodiscard]] std::string selection_text(const RestoreSelection& selection);

// Begins a restore with a new id. Repeating it with the same id only keeps a restore of a selection from
// being abandoned.
struct BeginRestoreOp {
  static constexpr uint8_t kTag = 0;
  std::string id;
  Index snapshot;  // index and hash identify the snapshot
  uint64_t hash = 0;
  ClusterId cluster;  // of the snapshot
  uint64_t rows = 0;  // that will be staged
  RestoreSelection selection = {};

  void serialize(auto& ar) {
    serialize_head(ar);
    ar.added(protocol::kPartialRestores, selection, limits::kRestoredNamespacesMax, size_t{8});
    if (ar.has(protocol::kPartialRestores)) ar.check(!selection_fault(selection));
  }
  void serialize_head(auto& ar) {
    ar(id, limits::kRestoreIdBytesMax);
    ar.check(!id.empty());
    ar(snapshot);
    ar(hash);
    ar(cluster);
    ar(rows);
  }
  friend bool operator==(const BeginRestoreOp&, const BeginRestoreOp&) = default;
};
// The next rows (core/state/restore/staged_rows.h), in ascending order over all pieces. Pieces are numbered
// from 1.
struct StageRowsOp {
  static constexpr uint8_t kTag = 1;
  std::string id;
  uint64_t sequence = 0;
  Blob rows;

  void serialize(auto& ar) {
    ar(id, limits::kRestoreIdBytesMax);
    ar.check(!id.empty());
    ar(sequence);
    widened(ar, rows, limits::kStagedPieceBytesMax + limits::kStagedPieceBytes, protocol::kWideKeys,
            limits::kWideStagedPieceBytesMax + limits::kStagedPieceBytes);
  }
  friend bool operator==(const StageRowsOp&, const StageRowsOp&) = default;
};
// Replaces the keys by the staged rows, if there are this many rows with this hash.
struct FinishRestoreOp {
  static constexpr uint8_t kTag = 2;
  std::string id;
  uint64_t rows = 0;
  uint64_t hash = 0;         // chained over the rows
  bool end_sessions = true;  // a restore of a selection ends none
  // The quota under which the snapshot was taken; 0: unknown. With at least that quota, a cluster takes all
  // of it, even if it is larger.
  uint64_t snapshot_quota = 0;

  void serialize(auto& ar) {
    ar(id, limits::kRestoreIdBytesMax);
    ar.check(!id.empty());
    ar(rows);
    ar(hash);
    ar(end_sessions);
    ar.added(protocol::kOwnQuotaRestores, snapshot_quota);
  }
  friend bool operator==(const FinishRestoreOp&, const FinishRestoreOp&) = default;
};
// Drops some of the staged rows. A restore that is not done is abandoned by this.
struct DropStagedOp {
  static constexpr uint8_t kTag = 3;
  std::string id;
  bool only_if_idle = false;  // don't drop a restore that is in progress

  void serialize(auto& ar) {
    ar(id, limits::kRestoreIdBytesMax);
    ar.check(!id.empty());
    ar(only_if_idle);
  }
  friend bool operator==(const DropStagedOp&, const DropStagedOp&) = default;
};

// What a restore did.
struct RestoreCounts {
  uint64_t put = 0;
  uint64_t deleted = 0;
  uint64_t unchanged = 0;
  uint64_t sessions_ended = 0;

  void serialize(auto& ar) {
    ar(put);
    ar(deleted);
    ar(unchanged);
    ar(sessions_ended);
  }
  friend bool operator==(const RestoreCounts&, const RestoreCounts&) = default;
};

using RestoreOp = std::variant<BeginRestoreOp, StageRowsOp, FinishRestoreOp, DropStagedOp>;

}  // namespace patronus
