// The cluster's nodes, and how they are added and removed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/raft/log_space.h"
#include "io/contract/cluster/report.h"
#include "io/contract/limits.h"

namespace patronus::contract {

// The effect if a node failed now. kContinues: writes continue, and another failure is tolerated. kNoSpare:
// writes continue, but no further failure is tolerated. kStops: writes stop.
enum class IfLost : uint8_t { kContinues, kNoSpare, kStops };
inline constexpr Schema kIfLost = one_of("continues no_spare stops");

inline constexpr uint8_t kFullWeight = 100;

struct ContradictedRange {
  BODY();
  Index FIELD(first, "The first revision that differs.");
  Index FIELD(last, "The last revision committed by this node.");
  Index FIELD(own_last, "The last revision committed by the responding node.");
  bool FIELD(recorded, "Whether a majority that shares the responding node's log has recorded the conflict.");
};

struct NodeView {
  BODY("Node");
  NodeId FIELD(id);
  std::string FIELD(address);
  std::string FIELD(peer_address, kOptional,
                    "The host:port at which the other nodes connect to this member.");
  // nonmember: the node runs with another data directory than the one that the cluster has registered
  std::string FIELD(role, one_of("leader follower candidate nonmember expected replica"));
  bool FIELD(voter);
  // expected: an operator has added the node, but it has not joined yet
  std::string FIELD_AS("standing", state, one_of("voter learner joining leaving expected replica"));
  bool FIELD(healthy);
  std::optional<int64_t> FIELD(last_contact_ms);  // as the leader measures it
  Index FIELD_AS("applied_index", applied);
  uint64_t FIELD(lag_entries);
  std::string FIELD(version);
  bool FIELD(draining);
  bool FIELD(diverged, kOptional,
             "True if the node's state has diverged from the majority; otherwise omitted.");
  std::optional<ContradictedRange> FIELD_AS(
      "contradicts", contradiction, kOptional,
      "Present only if the node's log conflicts with the responding node's log.");
  std::string FIELD(zone, kOrNull);
  uint8_t FIELD_OR(weight, kFullWeight, kLater, "The node's share of client traffic, from 0 to 100.");
  bool FIELD_AS("canary", is_canary, kOptional,
                "True if the node avoids leadership while the upgrade is held; otherwise omitted.");
  bool FIELD(link_down, kOptional,
             "True if the node and another running member can't reach each other; otherwise omitted.");
  bool FIELD(slow_network, kOptional, "True if all of the node's links are slow; otherwise omitted.");
  bool FIELD(slow_disk, kOptional,
             "True if the node's log writes have taken 250 ms or more for 10 s, or take 40 ms or more while "
             "clients' writes are slow; otherwise omitted.");
  std::optional<Restarts> FIELD(restarts, kOptional,
                                "Present only while the node keeps crashing, whether it is up or down.");
  bool FIELD(
      report_missing, kOptional,
      "True if the node is a healthy voter, but the responding node receives no health reports from it; "
      "otherwise omitted.");
  LogSpace room = LogSpace::kUnknown;
  ROW("log_room", room, one_of("none low unknown plenty", LogSpace::kNone));
  IfLost FIELD_OR(
      if_lost, IfLost::kStops, kIfLost,
      "The impact if this node fails now. continues: writes continue and another failure can be "
      "tolerated. no_spare: writes continue, but no further failure can be tolerated. stops: writes "
      "stop.");

  bool is_replica() const { return role == "replica"; }
  bool has_other_disk() const { return role == "nonmember"; }
  bool has_full_disk() const { return room <= LogSpace::kLow; }
  bool awaits_vote() const { return state == "learner" || state == "joining"; }
  bool is_unwell() const {
    return !healthy || draining || diverged || has_full_disk() || awaits_vote() || link_down ||
           slow_network || slow_disk;
  }
};

struct NodeWithReport : NodeView {
  BODY("", extends<NodeView>());
  std::optional<NodeReport> FIELD(report);
};

struct LeaderAndTerm {
  BODY();
  NodeId FIELD(leader, kOrNull);
  Term FIELD(term);
};

struct NodeList : LeaderAndTerm {
  BODY("", extends<LeaderAndTerm>());
  std::vector<NodeView> FIELD(nodes);
};

struct NewNode {
  BODY();
  NodeId FIELD(id, text(limits::kOperatorBodyBytesMax));
  std::string FIELD(address, text(limits::kAddressBytesMax),
                    "The host:port that other nodes use to reach this node.");
};

constexpr Route<NodeList> kListNodes{"/api/v1/cluster/nodes"};

struct NodeChange {
  BODY("NodeChange");
  NodeId FIELD(id);
  bool FIELD_OR(wanted, true, "False if the node was removed.");
  bool FIELD(revoked, kOptional, "Whether the node's certificates are on the deny list.");
  bool FIELD(dry_run, kOptional);
  std::string FIELD_OR(see, std::string(kListNodes.path));
};

constexpr Route<NodeChange, NewNode> kAddNode{kListNodes.path, Method::kPost};
constexpr Route<NodeWithReport> kGetNode{"/api/v1/cluster/nodes/{id}"};
constexpr Route<NodeChange> kRemoveNode{kGetNode.path, Method::kDelete};
constexpr Route<NodeChange> kReinitNode{"/api/v1/admin/reinit/{id}", Method::kPost};

}  // namespace patronus::contract
