// Who led the cluster, and why leadership changed: the latest changes, and how many there were. The same on
// every node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/entry.h"
#include "core/raft/leader_record.h"
#include "core/state/row_table.h"

namespace patronus {

struct LeaderChange {
  Index index;
  Term term;
  NodeId leader;
  LeaderCause cause = LeaderCause::kStart;
  Stamp stamp;
  std::optional<uint64_t> leaderless_ms{};  // how long there was no leader before; nullopt if unknown

  // Everything but the index, which is the row's key.
  void serialize(auto& ar) {
    ar(term);
    ar(leader, limits::kNodeIdBytesMax);
    ar(cause, LeaderCause::kForced);
    ar(stamp.lease_ms);
    ar(stamp.wall_ms);
    ar.last(leaderless_ms);
  }
  friend bool operator==(const LeaderChange&, const LeaderChange&) = default;
};
struct History {
  std::vector<LeaderChange> changes;  // the latest first
  uint64_t total = 0;                 // since bootstrap, including changes that are no longer stored
};

class LeaderHistory : public TableComponent<LeaderHistory> {
 public:
  static auto tables(auto& history) { return std::tie(history.counts_, history.changes_); }

  // Records the entry that opens a term. Ignores it if its payload can't be decoded.
  void note(const Entry& entry);

  History history() const;
  uint64_t total() const { return counts_.only().total; }

  struct Counts {
    uint64_t total = 0;
    uint64_t chain = 0;  // a hash of all changes ever, also of those that are no longer stored

    void serialize(auto& ar) {
      ar(total);
      ar(chain);
    }
  };
  bool load(OnlyRow, const Counts& counts, const Loading&);
  bool load(Index index, LeaderChange change, const Loading&);
  [[nodiscard]] std::optional<std::string> fault() const;

 private:
  RowTable<RowKind::kLeaderCounts, std::map<OnlyRow, Counts>> counts_;
  RowTable<RowKind::kLeader, std::map<Index, LeaderChange>> changes_;
};

}  // namespace patronus
