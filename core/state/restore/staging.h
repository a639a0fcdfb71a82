// A restore into the running cluster, as part of the replicated state. The keys of a snapshot are staged
// beside the state, without an effect on it, until one entry replaces the state's keys by them
// (Store::execute_restore). Nothing outside the log decides, so a node that restarts, or receives the state,
// needs no file to apply that entry.
//
// There is at most one restore. If nobody continues it, it is abandoned; entries' stamps decide when. Staged
// rows are dropped a limited number of pieces at a time. The result of the last restore is kept, so that
// clients can ask for it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "core/raft/entry.h"
#include "core/state/command.h"
#include "core/state/restore/staged_rows.h"
#include "core/state/row_table.h"

namespace patronus {

enum class RestoreStage : uint8_t { kStaging = 1, kDone = 2, kAbandoned = 3 };

// The restore in progress, or the last one.
struct Restoration {
  BeginRestoreOp begun;
  std::string by;  // user id; empty: the system itself
  Index since;
  int64_t began_wall_ms = 0;
  int64_t stepped_lease_ms = 0;  // of the last step
  RestoreStage stage = RestoreStage::kStaging;
  uint64_t first_piece = 1;  // the first one that is still stored
  uint64_t next_piece = 1;   // the next one that is expected
  uint64_t rows = 0;         // staged so far
  uint64_t hash = 0;         // of these rows
  Index revision;            // index of the entry that restored them
  int64_t ended_wall_ms = 0;
  RestoreCounts counts;
  // Only with a selection: the staged collections get ids from this one on, since the others' ids remain.
  std::optional<uint64_t> first_collection = {};
  // From protocol::kFieldExpiry on: the times to live of the restored fields count from then.
  int64_t began_lease_ms = 0;

  void serialize(auto& ar) {
    begun.serialize_head(ar);
    ar(by, limits::kAccountIdBytesMax);
    ar(since);
    ar(began_wall_ms);
    ar.time(stepped_lease_ms);
    ar(stage, RestoreStage::kAbandoned);
    ar(first_piece);
    ar(next_piece);
    ar.check(first_piece >= 1 && first_piece <= next_piece);
    ar(rows);
    ar(hash);
    ar(revision);
    ar(ended_wall_ms);
    ar(counts);
    // That time follows a 0, which no first_collection is.
    std::optional<uint64_t> next = began_lease_ms != 0 ? std::optional<uint64_t>(0) : first_collection;
    if (ar.has(protocol::kPartialRestores)) ar.last(next);
    if (next == 0U) {
      ar.needs(protocol::kFieldExpiry);
      ar.time(began_lease_ms);
      ar.check(began_lease_ms != 0);
      ar.last(first_collection);
    } else if (next != first_collection) {
      first_collection = next;
    }
    if (!first_collection) return;
    ar(begun.selection, limits::kRestoredNamespacesMax, 8);
    ar.check(!begun.selection.empty() && !selection_fault(begun.selection) && *first_collection > 0 &&
             *first_collection <= limits::kCounterMax / 2);
  }
};

class Staging : public TableComponent<Staging> {
 public:
  static auto tables(auto& staging) { return std::tie(staging.last_, staging.pieces_); }

  // Applies all operations except FinishRestoreOp. kRestoreUnderWay: another restore is in progress.
  // kRestoreLeft: rows of an earlier restore are left, and some were dropped now; begin again. kOutOfOrder:
  // not the next piece. kRestoreOver: this restore was abandoned, or is done. kNotFound: no restore has this
  // id. The result's number is the next piece expected, or after a drop, how many pieces are left.
  // `next_collection` is Elements::next_id().
  WriteResult apply(const RestoreOp& op, const std::string& by, Index at, const Stamp& stamp,
                    protocol::Version version, size_t quota, uint64_t next_collection);
  // kOk: the staged rows may replace the keys. kMismatch: they are not what was announced. Others as above.
  [[nodiscard]] Outcome may_finish(const FinishRestoreOp& op) const;
  void finish(Index at, const Stamp& stamp, const RestoreCounts& counts);

  const std::optional<Restoration>& last() const { return last_.only(); }
  // The rows in order, in pieces with their numbers.
  const std::map<uint64_t, Blob>& pieces() const { return pieces_.rows(); }
  // What the staged rows would count in the quota as keys.
  uint64_t cost() const { return sum_.cost; }
  size_t bytes() const { return pieces_.bytes(); }

  // True if the restore in progress had no step for limits::kRestoreIdle.
  bool is_idle(int64_t lease_ms) const;
  // True if the restore is over, but some of its rows are left.
  bool is_to_be_dropped() const {
    return last() && last()->stage != RestoreStage::kStaging && pieces_.size() > 0;
  }

  bool load(OnlyRow, std::optional<Restoration> last, const Loading&);
  bool load(uint64_t number, Blob piece, const Loading&);
  [[nodiscard]] std::optional<std::string> fault() const;

 private:
  Outcome begin(const BeginRestoreOp& op, const std::string& by, Index at, const Stamp& stamp,
                protocol::Version version, uint64_t next_collection);
  Outcome stage(const StageRowsOp& op, const Stamp& stamp, protocol::Version version, size_t quota);
  Outcome drop(const DropStagedOp& op, const Stamp& stamp);
  void abandon(const Stamp& stamp);
  void drop_some();

  RowTable<RowKind::kRestore, std::map<OnlyRow, std::optional<Restoration>>> last_;
  RowTable<RowKind::kStagedPiece, std::map<uint64_t, Blob>> pieces_;
  StagedSum sum_;
};

}  // namespace patronus
