// Which nodes should belong to the cluster, as part of the replicated state. The leader changes the
// configuration until it matches. So a membership change survives a change of leader: the next leader
// continues it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <tuple>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/raft/configuration.h"
#include "core/state/command.h"
#include "core/state/members/member_ops.h"
#include "core/state/members/upgrade_ops.h"
#include "core/state/row_table.h"

namespace patronus {

struct WantedNode {
  Incarnation incarnation;  // 0: expected, and not seen yet
  std::string peer_address;
  std::string api_address;
  Index since;
  std::string admitted_by;
  // An operator announced the node with its address, which counts until the node can't be reached there.
  bool is_announced = false;

  void serialize(auto& ar) {
    ar(incarnation);
    ar(peer_address, limits::kAddressBytesMax);
    ar(api_address, limits::kAddressBytesMax);
    ar(since);
    ar(admitted_by, limits::kAdmittedByBytesMax);
    ar(is_announced);
  }
  friend bool operator==(const WantedNode&, const WantedNode&) = default;
};

// A node that was removed, but is still in the configuration.
struct LeavingNode {
  Incarnation incarnation;
  bool force = false;

  void serialize(auto& ar) {
    ar(incarnation);
    ar(force);
  }
  friend bool operator==(const LeavingNode&, const LeavingNode&) = default;
};

// Data directories of removed nodes.
struct RemovedNodes {
  std::deque<Incarnation> all;  // the latest kRemovedNodesKept

  void serialize(auto& ar) { ar(all, CEILING(kRemovedNodes, limits::kRemovedNodesKept), 8); }
};

// The lost clusters that this one continues.
struct FormerClusters {
  std::deque<ClusterId> all;  // the latest kFormerClustersKept, in this order

  void serialize(auto& ar) { ar(all, limits::kFormerClustersKept, 16); }
};

class Members : public TableComponent<Members> {
 public:
  // The configuration is not a row: it is in the base that goes with the rows, and must be loaded before
  // them.
  static auto tables(auto& members) {
    return std::tie(members.wanted_, members.leaving_, members.removed_, members.to_rebuild_, members.former_,
                    members.protocol_);
  }

  // kNotFound: the node is unknown, or is being removed already. kWouldBreakQuorum: no voter would be left.
  // kLimitReached: kMembersMax nodes are wanted already. kPreconditionFailed: the state has another data
  // directory under the id than the one to replace. kRefused: this data directory was removed.
  WriteResult apply(const MemberOp& op, Index at, const Stamp& = {});
  WriteResult apply(const RaiseVersionOp& op, Index, const Stamp&);
  // Records a committed configuration. The members of the first one become the wanted nodes. So do those of
  // the first configuration of another cluster, which continues this one after it was lost; then it returns
  // true.
  bool note(const Configuration& configuration, Index at);

  const std::map<NodeId, WantedNode>& wanted() const { return wanted_.rows(); }
  // Null if no node with this id is wanted.
  const WantedNode* wanted(const NodeId& id) const { return wanted_.find(id); }
  const std::map<NodeId, LeavingNode>& leaving() const { return leaving_.rows(); }
  bool is_wanted(const NodeId& id, Incarnation incarnation) const;
  const std::map<NodeId, Incarnation>& to_rebuild() const { return to_rebuild_.rows(); }
  // An operator wants this data directory quarantined, so that the node starts with an empty one.
  bool rebuilds_now(const NodeId& id, Incarnation incarnation) const;
  // The data directory was removed or replaced, and can't come back.
  bool was_removed(Incarnation incarnation) const;
  // The lost clusters that this one continues, the latest last.
  const std::deque<ClusterId>& former() const { return former_.only().all; }
  // The cluster's version (Store::version).
  protocol::Version protocol() const { return std::max(protocol_.only(), protocol::kOldest); }
  // The latest committed configuration; it has no members before the first one.
  const Configuration& configuration() const { return configuration_; }
  Index configuration_index() const { return configuration_index_; }

  uint64_t hash() const { return TableComponent::hash() + configuration_hash_; }
  // Changes whenever anything here does.
  uint64_t version() const { return version_; }

  void load_base(const Base& base);
  bool load(const NodeId& id, WantedNode node, const Loading&);
  bool load(const NodeId& id, LeavingNode node, const Loading&);
  bool load(const NodeId& id, Incarnation to_rebuild, const Loading&);
  bool load(OnlyRow, RemovedNodes removed, const Loading&);
  bool load(OnlyRow, FormerClusters former, const Loading&);
  bool load(OnlyRow, protocol::Version version, const Loading&);

 private:
  WriteResult execute(const AdmitNodeOp& op, Index at);
  WriteResult execute(const RemoveNodeOp& op, Index at);
  WriteResult execute(const ReinitNodeOp& op, Index at);
  void start_rebuild(const Configuration& configuration);
  void remember_removed(Incarnation incarnation);
  void adopt(const Configuration& configuration, Index at);

  RowTable<RowKind::kWanted, std::map<NodeId, WantedNode>> wanted_;
  RowTable<RowKind::kLeaving, std::map<NodeId, LeavingNode>> leaving_;
  RowTable<RowKind::kRemoved, std::map<OnlyRow, RemovedNodes>> removed_;
  // Nodes to rebuild, and the data directory that each must quarantine.
  RowTable<RowKind::kRebuild, std::map<NodeId, Incarnation>> to_rebuild_;
  RowTable<RowKind::kFormer, std::map<OnlyRow, FormerClusters>> former_;
  RowTable<RowKind::kProtocol, std::map<OnlyRow, protocol::Version>> protocol_;  // none: the oldest
  Configuration configuration_;
  Index configuration_index_;
  uint64_t configuration_hash_ = 0;
  uint64_t version_ = 0;
};

}  // namespace patronus
