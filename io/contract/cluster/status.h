// What status pages, metrics and health checks show about a node and its cluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/node/health/health.h"
#include "core/raft/log_space.h"
#include "core/raft/raft.h"
#include "core/state/members/contradictions.h"

namespace patronus {

// In the text of the component "clients". What follows is only for those who have logged in.
inline constexpr std::string_view kBeforeClientName = "; most is held by ";

// Whether a write would be accepted now, and if not, why.
enum class WriteService : uint8_t { kServed, kNoLeader, kNoQuorum, kDisksFull };
std::string_view write_service_name(WriteService service);

// What the loss of one node would mean for the cluster now: it continues and can lose another one, it
// continues but can't lose another one, or nobody can write.
enum class IfLost : uint8_t { kContinues, kNoSpare, kStops };
std::string_view if_lost_name(IfLost outcome);

inline constexpr uint8_t kFullWeight = 100;

struct NodeView {
  NodeId id;
  std::string address;
  // Leader, follower, candidate; nonmember: its data directory is not a member's; expected: not a member yet.
  std::string role;
  bool voter = false;
  std::string state;  // voter, learner, joining, leaving; expected: wanted, but not a member yet
  bool healthy = false;
  int64_t last_contact_ms = -1;  // as the leader measures it; -1: unknown
  Index applied;
  uint64_t lag_entries = 0;
  std::string version;
  bool draining = false;
  LogSpace room = LogSpace::kUnknown;
  IfLost if_lost = IfLost::kStops;
  bool diverged = false;                         // its state differs from the majority's
  std::optional<Contradiction> contradiction{};  // of its log and this node's
  bool is_recorded = false;  // the contradiction, in this node's state: a majority has this node's log
  Index own_last{};          // with a contradiction: this node's commit index, and at least its first index
  std::string zone{};        // empty if it has none
  uint8_t weight = kFullWeight;
  bool is_canary = false;
};

struct ZoneView {
  std::string name;
  size_t voters = 0;
  IfLost if_lost = IfLost::kStops;
};

// Everything in it is of the same moment.
struct Status {
  NodeId id;
  ClusterId cluster_id;
  NodeId leader;  // empty: none known
  std::string leader_address;
  std::string role;
  Term term;
  Index commit;
  Index applied;
  Index last_index;
  size_t quorum = 0;
  WriteService writes = WriteService::kNoLeader;
  size_t failure_tolerance = 0;  // how many healthy voters can still be lost, whichever they are
  std::vector<NodeView> nodes;
  size_t nodes_healthy = 0;
  std::vector<NodeView> replicas;  // their role and state are "replica"
  std::vector<ZoneView> zones;     // of the voters
  // How many zones can be lost, whichever they are; nullopt if no voter has a zone.
  std::optional<size_t> zone_tolerance;
  uint64_t settings_version = 0;
  bool ready = false;
  bool draining = false;
  std::vector<ComponentView> components;
  std::string waits_for;  // why a node that belongs to no cluster still waits
  size_t state_bytes = 0;
  uint64_t state_quota_bytes = 0;
  size_t state_keys = 0;
  size_t responses = 0;  // stored responses to keyed writes
  size_t responses_bytes = 0;
  // The user whose keyed writes were refused within the last minute because stored responses fill their
  // budget.
  std::string responses_refused_to;
  size_t sessions = 0;
  bool needs_admin = false;         // there is no user yet, so the first administrator can be created
  bool signs_certificates = false;  // the cluster has an authority for nodes, as patronusctl setup creates it
  std::vector<NodeId> removed_with_certificate;  // that is still valid
  size_t log_bytes = 0;
  LogSpace room = LogSpace::kUnknown;
  Index log_first;           // the first entry that the log still has
  Index checkpoint_applied;  // index of the last durable checkpoint
  // Index up to which the dashboard's database is filled; nullopt: there is none.
  std::optional<Index> database_applied;
  protocol::Version protocol = protocol::kOldest;  // that all members speak
  protocol::Version cluster_version = protocol::kOldest;
  bool is_version_held = false;
  Index compared;          // the last index at which a majority's hash was known, and this node's too
  size_t divergences = 0;  // in the history
  uint64_t malformed_entries = 0;
  uint64_t work = 0;  // that this process has counted
  uint64_t elections_total = 0;
  uint64_t failovers_total = 0;
  RaftCounters counters;
};

}  // namespace patronus
