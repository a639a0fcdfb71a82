// The cluster's nodes, and how they are added and removed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/raft/log_space.h"
#include "io/contract/cluster/report.h"
#include "io/contract/limits.h"

namespace patronus::contract {

// What the loss of one node would mean for the cluster now: it continues and can lose another one, it
// continues but can't lose another one, or nobody can write.
enum class IfLost : uint8_t { kContinues, kNoSpare, kStops };
inline constexpr Schema kIfLost = one_of("continues no_spare stops");

inline constexpr uint8_t kFullWeight = 100;

struct ContradictedRange {
  Index first = {};
  Index last = {};
  Index own_last = {};
  bool recorded = false;

  Object table() {
    return {{"first", first, "The first revision that differs."},
            {"last", last, "The last revision committed by this node."},
            {"own_last", own_last, "The last revision committed by the responding node."},
            {"recorded", recorded,
             "Whether a majority that shares the responding node's log has recorded the conflict."}};
  }
};

struct NodeView {
  NodeId id = {};
  std::string address = {};
  std::string role = {};  // nonmember: its data directory is not a member's
  bool voter = false;
  std::string state = {};  // expected: wanted, but not a member yet
  bool healthy = false;
  std::optional<int64_t> last_contact_ms = {};  // as the leader measures it
  Index applied = {};
  uint64_t lag_entries = 0;
  std::string version = {};
  bool draining = false;
  LogSpace room = LogSpace::kUnknown;
  IfLost if_lost = IfLost::kStops;
  bool diverged = false;
  std::optional<ContradictedRange> contradiction = {};
  std::string zone = {};
  uint8_t weight = kFullWeight;
  bool is_canary = false;
  bool link_down = false;
  bool slow_network = false;
  bool slow_disk = false;
  std::string peer_address = {};

  bool is_replica() const { return role == "replica"; }
  bool has_other_disk() const { return role == "nonmember"; }
  bool has_full_disk() const { return room <= LogSpace::kLow; }
  bool awaits_vote() const { return state == "learner" || state == "joining"; }
  bool is_unwell() const {
    return !healthy || draining || diverged || has_full_disk() || awaits_vote() || link_down ||
           slow_network || slow_disk;
  }

  Object table() {
    return {"Node",
            {{"id", id},
             {"address", address},
             {"peer_address", peer_address, kOptional,
              "The host:port at which the other nodes connect to this member."},
             {"role", role, one_of("leader follower candidate nonmember expected replica")},
             {"voter", voter},
             {"standing", state, one_of("voter learner joining leaving expected replica")},
             {"healthy", healthy},
             {"last_contact_ms", last_contact_ms},
             {"applied_index", applied},
             {"lag_entries", lag_entries},
             {"version", version},
             {"draining", draining},
             {"diverged", diverged, kOptional,
              "True if the node's state has diverged from the majority; otherwise omitted."},
             {"contradicts", contradiction, kOptional,
              "Present only if the node's log conflicts with the responding node's log."},
             {"zone", zone, kOrNull},
             {"weight", weight, kLater, "The node's share of client traffic, from 0 to 100."},
             {"canary", is_canary, kOptional,
              "True if the node avoids leadership while the upgrade is held; otherwise omitted."},
             {"link_down", link_down, kOptional,
              "True if the node and another running member can't reach each other; otherwise omitted."},
             {"slow_network", slow_network, kOptional,
              "True if all of the node's links are slow; otherwise omitted."},
             {"slow_disk", slow_disk, kOptional,
              "True if the node's log write latency has been 250 ms or more for 10 s; otherwise omitted."},
             {"log_room", room, one_of("none low unknown plenty", LogSpace::kNone)},
             {"if_lost", if_lost, kIfLost,
              "The impact if this node fails now. continues: writes continue and another failure can be "
              "tolerated. no_spare: writes continue, but no further failure can be tolerated. stops: writes "
              "stop."}}};
  }
};

struct NodeWithReport : NodeView {
  std::optional<NodeReport> report = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"", {{"report", report}}, &table_of<NodeView>()}; }
};

struct LeaderAndTerm {
  NodeId leader = {};
  Term term = {};

  Object table() { return {{"leader", leader, kOrNull}, {"term", term}}; }
};

struct NodeList : LeaderAndTerm {
  std::vector<NodeView> nodes = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"", {{"nodes", nodes}}, &table_of<LeaderAndTerm>()}; }
};

struct NewNode {
  NodeId id = {};
  std::string address = {};

  Object table() {
    return {{"id", id, text(limits::kOperatorBodyBytesMax)},
            {"address", address, text(limits::kAddressBytesMax),
             "The host:port that other nodes use to reach this node."}};
  }
};

constexpr Route<NodeList> kListNodes{"/api/v1/cluster/nodes"};

struct NodeChange {
  NodeId id = {};
  bool wanted = true;
  bool revoked = false;
  bool dry_run = false;
  std::string see = std::string(kListNodes.path);

  Object table() {
    return {"NodeChange",
            {{"id", id},
             {"wanted", wanted, "False if the node was removed."},
             {"revoked", revoked, kOptional, "Whether the node's certificates are on the deny list."},
             {"dry_run", dry_run, kOptional},
             {"see", see}}};
  }
};

constexpr Route<NodeChange, NewNode> kAddNode{kListNodes.path, Method::kPost};
constexpr Route<NodeWithReport> kGetNode{"/api/v1/cluster/nodes/{id}"};
constexpr Route<NodeChange> kRemoveNode{kGetNode.path, Method::kDelete};
constexpr Route<NodeChange> kReinitNode{"/api/v1/admin/reinit/{id}", Method::kPost};

}  // namespace patronus::contract
