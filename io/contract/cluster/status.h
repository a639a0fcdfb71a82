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
#include "core/node/memory/budget.h"
#include "core/raft/log_space.h"
#include "core/raft/raft.h"
#include "io/contract/cluster/cluster_status.h"

namespace patronus {

// Precedes a client's name in the message of the health component "clients". Only logged-in callers may see
// the name.
inline constexpr std::string_view kBeforeClientName = "; the largest consumer is ";

using contract::IfLost;
using contract::kFullWeight;
using contract::NodeView;
using contract::WriteService;
using contract::ZoneView;

// A consistent snapshot: all fields are taken at the same moment.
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
  size_t failure_tolerance = 0;  // how many more voters may fail, in the worst case
  std::vector<NodeView> nodes;
  size_t nodes_healthy = 0;
  std::vector<NodeView> replicas;  // their role and state are "replica"
  std::vector<ZoneView> zones;     // the voters' zones
  // How many zones may fail, in the worst case; nullopt if no voter has a zone.
  std::optional<size_t> zone_tolerance;
  uint64_t settings_version = 0;
  bool ready = false;
  bool draining = false;
  std::vector<ComponentView> components;
  std::string waits_for;  // why a node that belongs to no cluster still waits
  size_t state_bytes = 0;
  uint64_t state_quota_bytes = 0;
  size_t state_keys = 0;
  size_t responses = 0;  // stored responses to writes with an Idempotency-Key
  size_t responses_bytes = 0;
  // The user whose writes with an Idempotency-Key were refused in the last minute, because the stored
  // responses had used up their budget.
  std::string responses_refused_to;
  size_t sessions = 0;
  bool needs_admin = false;         // there is no user yet, so the first administrator can be created
  bool signs_certificates = false;  // the cluster has an authority for nodes, as patronusctl setup creates it
  std::vector<NodeId> removed_with_certificate;  // removed nodes whose certificate is still valid
  MemoryBudget memory{};
  size_t log_bytes = 0;
  LogSpace room = LogSpace::kUnknown;
  Index log_first;           // the first entry that the log still has
  Index checkpoint_applied;  // index of the last durable checkpoint
  // Index up to which the dashboard's database is filled; nullopt: there is none.
  std::optional<Index> database_applied;
  protocol::Version protocol = protocol::kOldest;  // the newest version that all members support
  protocol::Version cluster_version = protocol::kOldest;
  bool is_version_held = false;
  Index compared;          // the last index at which this node's state hash was compared with a majority's
  size_t divergences = 0;  // the number of divergences in the cluster's history
  uint64_t malformed_entries = 0;
  uint64_t work = 0;  // work units (an estimate of CPU time) that this process has counted
  uint64_t elections_total = 0;
  uint64_t failovers_total = 0;
  RaftCounters counters;
};

}  // namespace patronus
