#include "core/state/members/members.h"

#include <algorithm>
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/hash.h"
#include "core/base/limits.h"

namespace patronus {
namespace {

// Adds a row that was read.
template <typename Table>
bool load_node(Table& table, const NodeId& id, typename Table::Value node) {
  if (!is_node_id(id) || table.size() >= limits::kMembersMax) return false;
  table.put(id, std::move(node));
  return true;
}

}  // namespace

bool Members::is_wanted(const NodeId& id, Incarnation incarnation) const {
  const WantedNode* wanted = wanted_.find(id);
  return wanted != nullptr && wanted->incarnation == incarnation;
}

bool Members::rebuilds_now(const NodeId& id, Incarnation incarnation) const {
  const Incarnation* to_rebuild = to_rebuild_.find(id);
  return to_rebuild != nullptr && *to_rebuild == incarnation;
}

bool Members::was_removed(Incarnation incarnation) const {
  return incarnation && std::ranges::contains(removed_.only().all, incarnation);
}

WriteResult Members::apply(const MemberOp& op, Index at, const Stamp&) {
  WriteResult result = std::visit([&](const auto& concrete) { return execute(concrete, at); }, op);
  if (result.outcome == Outcome::kOk) ++version_;
  return result;
}

WriteResult Members::execute(const ReinitNodeOp& op, Index) {
  const WantedNode* known = wanted_.find(op.id);
  if (known == nullptr || !known->incarnation) return refused(Outcome::kNotFound);
  if (op.diverged && op.diverged != known->incarnation) return refused(Outcome::kPreconditionFailed);
  to_rebuild_.put(op.id, known->incarnation);
  return done(op.id);
}

WriteResult Members::execute(const AdmitNodeOp& op, Index at) {
  if (was_removed(op.incarnation)) return refused(Outcome::kRefused);
  const WantedNode* known = wanted_.find(op.id);
  if (known == nullptr) {
    if (op.replaces) return refused(Outcome::kPreconditionFailed);
    if (wanted_.size() >= limits::kMembersMax) return refused(Outcome::kLimitReached);
    wanted_.put(op.id,
                {op.incarnation, op.peer_address, op.api_address, at, op.admitted_by, !op.incarnation});
    return done(op.id);
  }
  if (known->incarnation == op.incarnation) {
    // Every member proposes to admit a new node. Those that come late knew less, so they change nothing.
    if (op.replaces != op.incarnation) return done(op.id);
    wanted_.edit(op.id, [&](WantedNode& wanted) {
      wanted.peer_address = op.peer_address;
      wanted.api_address = op.api_address;
    });
    return done(op.id);
  }
  if (known->incarnation != op.replaces) return refused(Outcome::kPreconditionFailed);
  // An expected node has come, or a known node has another disk.
  const bool was_announced = !known->incarnation;
  to_rebuild_.erase(op.id);
  // A data directory that never was a member may be the newer of the two, so it may still come back.
  if (configuration_.is_member(op.id, known->incarnation)) remember_removed(known->incarnation);
  // An address that an operator has set counts, not what the node says about itself.
  const bool keeps_address = was_announced && !known->peer_address.empty();
  wanted_.put(op.id, {op.incarnation, keeps_address ? known->peer_address : op.peer_address, op.api_address,
                      at, was_announced ? known->admitted_by : op.admitted_by, was_announced});
  return done(op.id);
}

WriteResult Members::execute(const RemoveNodeOp& op, Index) {
  const WantedNode* known = wanted_.find(op.id);
  if (known == nullptr) return refused(Outcome::kNotFound);
  const bool a_voter_stays =
      std::any_of(configuration_.members.begin(), configuration_.members.end(), [&](const Member& member) {
        return member.id != op.id && votes_in(Half::kIncoming, member.state) &&
               is_wanted(member.id, member.incarnation);
      });
  if (!a_voter_stays) return refused(Outcome::kWouldBreakQuorum);
  const Incarnation incarnation = known->incarnation;
  to_rebuild_.erase(op.id);
  wanted_.erase(op.id);
  remember_removed(incarnation);
  if (configuration_.is_member(op.id, incarnation)) leaving_.put(op.id, {incarnation, op.force});
  return done(op.id);
}

// Nodes of an abandoned cluster don't belong to the cluster that continues it, and neither do their data
// directories.
void Members::start_rebuild(const Configuration& configuration) {
  former_.edit({}, [&](FormerClusters& former) {
    former.all.push_back(configuration_.cluster_id);
    if (former.all.size() > limits::kFormerClustersKept) former.all.pop_front();
  });
  for (const auto& [id, wanted] : wanted_.rows()) {
    if (!configuration.is_member(id, wanted.incarnation)) remember_removed(wanted.incarnation);
  }
  // The node that continues may have been about to be removed.
  removed_.edit({}, [&](RemovedNodes& removed) {
    std::erase_if(removed.all, [&](Incarnation one) { return configuration.has(one); });
  });
  to_rebuild_.clear();
  wanted_.clear();
  leaving_.clear();
}

bool Members::note(const Configuration& configuration, Index at) {
  const bool goes_on = !configuration_.empty() && configuration.cluster_id != configuration_.cluster_id;
  if (goes_on) start_rebuild(configuration);
  adopt(configuration, at);
  if (wanted_.size() == 0) {
    for (const Member& member : configuration.members)
      wanted_.put(member.id, {member.incarnation, member.peer_address, member.api_address, at, ""});
  }
  leaving_.erase_if([&](const auto& leaving) {
    return !configuration.is_member(leaving.first, leaving.second.incarnation);
  });
  return goes_on;
}

void Members::adopt(const Configuration& configuration, Index at) {
  configuration_ = configuration;
  configuration_index_ = at;
  configuration_hash_ = hash64(encode_configuration(configuration), at.value);
  ++version_;
}

void Members::remember_removed(Incarnation incarnation) {
  if (!incarnation || was_removed(incarnation)) return;
  removed_.edit({}, [&](RemovedNodes& removed) {
    removed.all.push_back(incarnation);
    if (removed.all.size() > CEILING(kRemovedNodes, limits::kRemovedNodesKept)) removed.all.pop_front();
  });
}

WriteResult Members::apply(const RaiseVersionOp& op, Index, const Stamp&) {
  if (op.version > protocol()) {
    protocol_.put({}, op.version);
    ++version_;
  }
  return {};
}

void Members::load_base(const Base& base) {
  if (base.configuration) adopt(*base.configuration, base.configuration_index);
}

bool Members::load(const NodeId& id, WantedNode node, const Loading&) {
  return load_node(wanted_, id, std::move(node));
}

bool Members::load(const NodeId& id, LeavingNode node, const Loading&) {
  return node.incarnation && load_node(leaving_, id, node);
}

bool Members::load(const NodeId& id, Incarnation to_rebuild, const Loading&) {
  return to_rebuild && load_node(to_rebuild_, id, to_rebuild);
}

bool Members::load(OnlyRow, RemovedNodes removed, const Loading&) {
  removed_.put({}, std::move(removed));
  return true;
}

bool Members::load(OnlyRow, FormerClusters former, const Loading&) {
  former_.put({}, std::move(former));
  return true;
}

bool Members::load(OnlyRow, protocol::Version version, const Loading&) {
  protocol_.put({}, version);
  return version > protocol::kOldest;
}

}  // namespace patronus
