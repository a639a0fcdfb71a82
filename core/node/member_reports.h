// What nodes tell each other with heartbeats, besides what consensus needs: the leader how the members are,
// and the others how well they could lead. Both also tell disk epochs (disk_epochs.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/node/belonging/epoch_store.h"
#include "core/raft/raft.h"

namespace patronus {

// How the leader sees one member.
struct MemberView {
  NodeId id;
  bool healthy = false;
  Index match;
  Index applied;
  int64_t last_contact_ms = 0;  // -1: it wasn't heard yet
  bool draining = false;
  LogSpace room = LogSpace::kUnknown;
  DiskEpoch disk;

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar(healthy);
    ar(match);
    ar(applied);
    ar(last_contact_ms);
    ar(draining);
    ar(room, LogSpace::kPlenty);
    ar(disk);
  }
};
[[nodiscard]] Blob encode_views(const std::vector<MemberView>& views);
// nullopt if the bytes are not exactly one valid report.
[[nodiscard]] std::optional<std::vector<MemberView>> decode_views(std::string_view bytes);

// What a node tells its leader.
struct FollowerReport {
  uint8_t priority = 0;   // how much the operator wants it to lead
  uint32_t write_us = 0;  // how long a write to its log takes at present, in microseconds; 0 if unknown
  DiskEpoch disk;         // its own
  DiskEpoch known;        // the leader's, as the node has it on its disk
  // Its limit. Only a learner tells it, from protocol::kCountedMemory on.
  std::optional<uint64_t> memory_bytes = {};

  void serialize(auto& ar) {
    ar(priority);
    ar.check(priority <= limits::kLeaderPriorityMax + limits::kLeaderZonePriority);
    ar(write_us);
    ar(disk);
    ar(known);
    ar.last(memory_bytes);
  }
  friend bool operator==(const FollowerReport&, const FollowerReport&) = default;
};
[[nodiscard]] inline Blob encode_report(const FollowerReport& report) {
  return Blob(serialized(report, sizeof(report)));
}
[[nodiscard]] inline std::optional<FollowerReport> decode_report(std::string_view bytes) {
  return deserialized<FollowerReport>(bytes);
}

// The members as the leader sees them. A node that doesn't lead returns what its leader last reported.
[[nodiscard]] std::vector<MemberView> member_views(const Raft& raft, Now now);
// What the last leader that this node followed reported.
[[nodiscard]] std::vector<MemberView> reported_views(const Raft& raft);

// How the members are: a leader knows that by itself, any other node from its leader's last heartbeat.
struct MemberHealth {
  bool healthy = false;  // heard within a contact timeout, and its process is not known to have ended
  bool silent = false;   // not heard for a contact timeout, or its process has ended
  bool draining = false;
  // Entries that it hasn't acknowledged; the maximum if it needs a snapshot, or lacks the latest
  // configuration or more than limits::kLagBytesMax.
  uint64_t lag = 0;
  Duration steady{};         // how long it has been heard without a gap; 0 if this node doesn't lead
  bool has_room = true;      // false: its disk is full, so it stores no more entries
  bool has_reported = true;  // false: a new leader doesn't know yet whether it has room
  bool has_memory = true;    // false: a learner whose memory is too small for the data
};

[[nodiscard]] std::map<NodeId, MemberHealth> member_health(const Raft& raft, Now now);

class MemberReports final : public HeartbeatReports {
 public:
  // `priority`: how much the operator wants this node to lead.
  MemberReports(uint8_t priority, const EpochStore& epochs) : priority_(priority), epochs_(epochs) {}

  uint8_t priority() const { return priority_; }
  void set_priority(uint8_t priority) { priority_ = priority; }
  // How long a write to this node's log takes at present; 0 if unknown.
  void set_write_pace(Duration pace) { write_pace_ = pace; }
  // A node without links to a majority reports priority 0. If it were given leadership, it would lose the
  // election, and the cluster would have no leader for an election timeout (seed 42004).
  void set_reaches_majority(bool reaches) { reaches_majority_ = reaches; }
  void set_memory_bytes(std::optional<uint64_t> limit) { memory_bytes_ = limit; }

  Blob for_members(const Raft& raft, Now now) const override;
  Blob for_leader(const Raft& raft) const override;

 private:
  uint8_t priority_;
  Duration write_pace_{};
  bool reaches_majority_ = true;
  std::optional<uint64_t> memory_bytes_;
  const EpochStore& epochs_;
};

}  // namespace patronus
