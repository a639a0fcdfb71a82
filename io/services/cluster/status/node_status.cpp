#include "io/services/cluster/status/node_status.h"

#include <algorithm>

#include "core/base/haste.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/node.h"
#include "core/raft/limits.h"
#include "core/raft/quorum.h"
#include "core/state/members/contradictions.h"
#include "io/contract/cluster/upgrade.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/records/node_keys.h"
#include "io/services/cluster/records/placement.h"

namespace patronus {
namespace {

std::string role_name(const Raft& raft) {
  if (raft.is_leader()) return "leader";
  if (std::holds_alternative<Candidate>(raft.role())) return "candidate";
  return "follower";
}

std::string member_state_name(MemberState state) {
  static constexpr const char* kNames[] = {"", "voter", "learner", "joining", "leaving"};
  return kNames[static_cast<size_t>(state)];
}

// An operator who replaces machines one after the other waits until each node is ready. So a node is ready
// only once it has a vote by a committed configuration: before that, the loss of another node could stop the
// service.
ComponentView vote_component(const NodeContext& node, Now now) {
  ComponentView vote{"vote", false, "", now.wall};
  const Member* self = node.store.members().configuration().find(node.boot.id);
  if (node.boot.is_replica) {
    vote.name = "admission";
    vote.ok = node.origin() != Incarnation{};
    if (!vote.ok)
      vote.reason = "the leader has not admitted this replica yet; all voters must be able to reach it at " +
                    node.boot.peer_address + ", and the limit is " + std::to_string(limits::kReplicasMax) +
                    " replicas";
  } else if (MUTANT(kReadyWithoutVote)) {
    vote.ok = true;
  } else if (!node.raft.hard_state().cluster_id) {
    vote.reason = "not part of a cluster yet";
  } else if (self == nullptr || self->incarnation != node.boot.incarnation) {
    vote.reason = "not a cluster member yet, according to this node's state";
  } else if (self->state == MemberState::kLearner || self->state == MemberState::kJoining) {
    vote.reason = "not a voter yet; will be promoted once it has caught up";
  } else {
    vote.ok = true;
  }
  return vote;
}

// A node can serve with a wrong clock, because the leader determines the cluster's time. Until this node
// knows that time, it can't judge its clock.
ComponentView clock_component(const NodeContext& node, Now now) {
  ComponentView clock{"clock", true, "", now.wall};
  if (!node.vouches(now)) return clock;
  const int64_t ahead_ms = now.wall.unix_ms - node.raft.cluster_stamp(now).wall_ms;
  if (std::abs(ahead_ms) <= limits::kWallOffsetMaxMs) return clock;
  clock.ok = false;
  clock.tolerated = true;
  clock.reason = "this machine's clock is " + std::to_string(std::abs(ahead_ms) / 1000) + " s " +
                 (ahead_ms > 0 ? "ahead of" : "behind") + " cluster time";
  return clock;
}

std::string healing_code(Healing healing) {
  static constexpr const char* kCodes[] = {"rebuilds", "waits", "mixed_programs", "disputed_before", "again"};
  return kCodes[static_cast<size_t>(healing)];
}

// Without a majority nobody knows who is wrong, and all would be unready.
std::optional<ComponentView> state_component(const Node& node, Now now) {
  std::string reason = node.comparison().complaint();
  if (reason.empty()) return std::nullopt;
  const std::optional<Instant>& since = node.context().diverged_since;
  if (!since) return ComponentView{"state", false, std::move(reason), now.wall, true, "no_majority"};
  return ComponentView{"state",
                       false,
                       std::move(reason),
                       WallTime{now.wall.unix_ms - in_ms(now.mono - *since)},
                       false,
                       healing_code(node.comparison().healing(node.context().boot.id))};
}

// The status names members that contradict this node. A node that joined after the images were taken is none.
std::optional<ComponentView> log_component(const NodeContext& node, Now now) {
  const auto revisions = [](Index first, Index last) {
    return "has revisions " + std::to_string(first.value) + " to " +
           std::to_string(std::max(first, last).value);
  };
  for (const auto& [id, found] : node.contradictions) {
    if (node.is_contradicted(now)) {
      return ComponentView{
          "log", false,
          "it " + revisions(found.first, node.raft.commit()) + ", which conflict with the log of node " + id,
          found.since};
    }
    if (node.raft.log().configuration().find(id) == nullptr) {
      return ComponentView{"log", false,
                           "node " + id + " " + revisions(found.first, found.last) +
                               ", which the cluster has lost along with the record of the node's admission",
                           found.since, true};
    }
  }
  return std::nullopt;
}

void fill_nodes(const NodeContext& node, Now now, Status& status) {
  const std::vector<MemberView> members = member_views(node.raft, now);
  status.nodes.reserve(node.raft.log().configuration().members.size());
  for (const Member& member : node.raft.log().configuration().members) {
    NodeView view{.id = member.id,
                  .address = member.api_address,
                  .role = "follower",
                  .voter = member.votes(),
                  .state = member_state_name(member.state)};
    if (node.store.members().leaving().contains(member.id))
      view.state = member_state_name(MemberState::kLeaving);
    const auto told = std::ranges::find(members, member.id, &MemberView::id);
    const auto link = node.links.find(member.id);
    if (told != members.end() && !status.leader.empty()) {
      view.healthy = told->healthy;
      if (told->last_contact_ms >= 0) view.last_contact_ms = told->last_contact_ms;
      view.applied = told->applied;
      view.draining = told->draining;
      view.room = told->room;
    } else {
      // Without a leader, nobody has a view of all members; this node knows only its own links.
      view.healthy = link != node.links.end();
    }
    if (link != node.links.end()) {
      view.version = link->second.version;
      if (link->second.incarnation != member.incarnation) view.role = "nonmember";
    }
    if (member.id == status.leader) view.role = "leader";
    if (member.id == node.boot.id) {
      view.role = node.raft.is_member(node.boot.id, node.boot.incarnation) ? status.role : "nonmember";
      view.healthy = true;
      view.last_contact_ms = 0;
      view.applied = node.store.applied();
      view.draining = status.draining;
      view.room = node.raft.room();
      view.version = node.version;
    }
    const uint64_t head =
        std::max({node.raft.leader_commit(), node.raft.commit(), node.store.applied()}).value;
    view.lag_entries = head - std::min(head, view.applied.value);
    view.peer_address = member.peer_address;
    view.zone = api::zone_of(node.store, member.id);
    view.weight = api::weight_of(node.store, member.id);
    view.is_canary = api::is_canary(node, member.id);
    if (view.healthy) ++status.nodes_healthy;
    if (member.id == status.leader) status.leader_address = member.api_address;
    status.nodes.push_back(std::move(view));
  }
  for (const auto& [id, wanted] : node.store.members().wanted()) {
    if (node.raft.log().configuration().find(id) != nullptr) continue;
    NodeView view{
        .id = id, .address = wanted.api_address, .role = "expected", .voter = false, .state = "expected"};
    const auto link = node.links.find(id);
    if (link != node.links.end()) view.version = link->second.version;
    status.nodes.push_back(std::move(view));
  }
}

// A replica has no links to the others, and can only go by the state.
void fill_replicas(const Node& node, Status& status) {
  const IfLost outcome = status.writes != WriteService::kServed ? IfLost::kStops
                         : status.failure_tolerance == 0        ? IfLost::kNoSpare
                                                                : IfLost::kContinues;
  for (const auto& [id, replica] : node.store().replicas().all()) {
    const PeerIdentity* link = node.replica_feed().link(id);
    NodeView view{
        .id = id, .address = replica.api_address, .role = "replica", .voter = false, .state = "replica"};
    view.healthy = link != nullptr || node.context().boot.is_replica;
    if (link != nullptr) view.version = link->version;
    if (id == status.id) view.version = node.context().version;
    view.if_lost = outcome;
    status.replicas.push_back(std::move(view));
  }
}

void fill_links(const LinkMatrix& links, Status& status) {
  for (NodeView& view : status.nodes) {
    const LinkRow* row = links.row(view.id);
    view.link_down = links.has_broken_link(view.id);
    view.slow_network = links.has_slow_network(view.id);
    view.slow_disk = row != nullptr && row->has_slow_disk;
  }
}

// What the cluster can still lose, by the voters that can take an entry now, and the links between them.
void fill_outlook(const Configuration& configuration, const LinkMatrix& links, Status& status) {
  if (configuration.empty()) return;
  // The nodes begin with the members, in their order.
  const auto view_of = [&](const Member& member) -> const NodeView& {
    return status.nodes.at(static_cast<size_t>(&member - configuration.members.data()));
  };
  const auto is_heard = [&](const Member& member) {
    const NodeView& view = view_of(member);
    return view.healthy && view.role != "nonmember";
  };
  // A node that is far behind may never catch up: it may lack the space for the state that it needs.
  const auto takes_entries = [&](const Member& member) {
    const NodeView& view = view_of(member);
    return is_heard(member) && view.room > LogSpace::kNone && view.lag_entries <= limits::kReadyLagEntriesMax;
  };
  // A node that is cut off from the leader alone can still help to elect the next one.
  const auto can_help = [&](const Member& member) {
    if (links.between(member.id, status.leader) == LinkState::kDown)
      return view_of(member).room > LogSpace::kNone;
    return MUTANT(kCountFullDisks) ? is_heard(member) : takes_entries(member);
  };
  status.writes = status.leader.empty()                                 ? WriteService::kNoLeader
                  : !quorum::has_majority(configuration, is_heard)      ? WriteService::kNoQuorum
                  : !quorum::has_majority(configuration, takes_entries) ? WriteService::kDisksFull
                  : status.cluster_version < protocol::kPrevious        ? WriteService::kUpgradePending
                                                                        : WriteService::kServed;
  const auto outcome_with = [&](const LinkMatrix::Selection& survives) {
    const auto is_left = [&](const Member& member) { return survives(member) && can_help(member); };
    if (status.writes != WriteService::kServed || !links.keeps_a_leader(status.leader, is_left))
      return IfLost::kStops;
    return links.spare(status.leader, is_left) == 0 ? IfLost::kNoSpare : IfLost::kContinues;
  };
  api::fill_zones(configuration, outcome_with, status);
  if (status.writes != WriteService::kServed) return;
  status.failure_tolerance = links.spare(status.leader, can_help);
  for (NodeView& node : status.nodes)
    node.if_lost = outcome_with([&](const Member& member) { return &view_of(member) != &node; });
}

}  // namespace

std::vector<ComponentView> components_of(const Node& node, Now now) {
  const Raft& raft = node.raft();
  constexpr size_t kAddedHere = 5;
  std::vector<ComponentView> views = node.health().view(now, kAddedHere);
  for (ComponentView& view : views) {
    // Clients that are connected are still served.
    if (view.name == "clients") view.tolerated = !view.ok;
    // A database that is behind gives nobody wrong answers, and the cause, such as a full disk, may affect
    // all nodes at once. One that was damaged must be restored first.
    if (view.name == "database") view.tolerated = !view.ok && node.database().only_lags();
  }
  // An election must not empty the load balancer's pool, so this is longer than an election takes.
  const Duration patience = 2 * raft.contact_timeout() + limits::kElectionWindowMax;
  const Duration silence = raft.is_leader() ? Duration{0} : now.mono - raft.last_leader_contact();
  const auto search = [&] {
    return node.bootstrap().search().empty() ? "" : "; " + node.bootstrap().search();
  };
  ComponentView leader{"leader", true, "", WallTime{now.wall.unix_ms - in_ms(silence)}};
  if (!raft.hard_state().cluster_id) {
    leader.ok = false;
    leader.reason = node.context().boot.is_replica
                        ? "this replica has not heard from a leader yet" + std::string(search())
                        : node.bootstrap().waits_for(node.context().boot);
  } else if (!raft.had_leader_contact()) {
    leader.ok = false;
    leader.reason = "no contact with a leader since this node started" + search();
  } else if (silence > patience) {
    leader.ok = false;
    leader.reason = "no contact with a leader for " + std::to_string(in_ms(silence)) + " ms" + search();
  } else if (!node.context().vouches(now)) {
    leader.ok = false;
    leader.reason = "has not recently confirmed that it is up to date with the cluster";
  }
  views.push_back(std::move(leader));
  const uint64_t known = std::max(raft.leader_commit(), raft.commit()).value;
  const uint64_t lag = known - std::min(known, node.store().applied().value);
  ComponentView replication{"replication", lag <= limits::kReadyLagEntriesMax, "", now.wall};
  if (raft.log().configuration().empty()) {
    replication.ok = false;
    replication.reason = "has not received any log entries yet";
  } else if (!replication.ok) {
    replication.reason = std::to_string(lag) + " entries behind the leader";
  }
  if (const std::string reason = node.undecodable().needs_version(); !reason.empty()) {
    replication.ok = false;
    replication.reason = reason;
  }
  views.push_back(std::move(replication));
  views.push_back(vote_component(node.context(), now));
  if (node.store().version() < protocol::kPrevious && node.context().vouches(now))
    views.push_back({"version", false, contract::version_too_old(node.store().version()), now.wall});
  views.push_back(clock_component(node.context(), now));
  if (std::optional<ComponentView> state = state_component(node, now)) views.push_back(std::move(*state));
  if (std::optional<ComponentView> log = log_component(node.context(), now)) views.push_back(std::move(*log));
  if (!node.namesake().text.empty())
    views.push_back({"identity", false, node.namesake().text, node.namesake().since, true});
  return views;
}

Status status_of(const Node& node, Now now) {
  const Raft& raft = node.raft();
  const StateView& store = node.store();
  Status status;
  status.id = node.context().boot.id;
  status.cluster_id = raft.hard_state().cluster_id;
  status.leader = node.context().heard_leader(now);
  status.role = node.context().boot.is_replica ? "replica" : role_name(raft);
  status.draining = node.is_draining();
  status.term = raft.term();
  status.commit = raft.commit();
  status.applied = store.applied();
  status.last_index = raft.log().last_index();
  if (!raft.log().configuration().empty()) status.quorum = quorum::needed(raft.log().configuration());
  fill_nodes(node.context(), now, status);
  for (NodeView& view : status.nodes) {
    view.diverged = node.comparison().standing(view.id).differs;
    if (const auto found = node.context().contradiction_with(view.id)) {
      view.contradiction = {found->first, found->last, std::max(found->first, raft.commit()),
                            recorded(store, view.id, found->incarnation).has_value()};
    }
    // It tells the leader that it drains, so that it isn't given leadership.
    if ((view.diverged || view.is_canary) && view.id != status.id) view.draining = false;
  }
  const LinkMatrix links = node.link_matrix(now);
  fill_links(links, status);
  status.cluster_version = store.version();
  fill_outlook(raft.log().configuration(), links, status);
  fill_replicas(node, status);
  status.settings_version = store.registry().cluster_settings().version();
  status.components = components_of(node, now);
  status.ready = !status.draining &&
                 std::ranges::all_of(status.components,
                                     [](const ComponentView& component) { return component.allows_ready(); });
  if (!status.cluster_id)
    status.waits_for = node.context().boot.is_replica ? "waiting for the leader to admit this replica"
                                                      : node.bootstrap().waits_for(node.context().boot);
  status.state_bytes = store.bytes();
  status.state_quota_bytes = store.quota();
  status.state_keys = store.keys();
  status.responses = store.responses().count();
  status.responses_bytes = store.responses().bytes();
  const auto& refused = store.responses().last_refused();
  if (refused &&
      node.cluster_stamp(now).lease_ms - refused->lease_ms < in_ms(hastened(limits::kResponseRefusalShown)))
    status.responses_refused_to = refused->user;
  status.sessions = store.accounts().session_count();
  status.needs_admin = status.cluster_id && store.accounts().user_count() == 0;
  status.signs_certificates = store.get(kJoinNamespace, api::kAuthorityKey).has_value();
  status.removed_with_certificate = api::removed_with_valid_keys(store, now.wall.unix_ms / 1000);
  status.memory = node.memory();
  status.log_bytes = raft.log().stored_bytes();
  status.room = raft.room();
  status.protocol = node.cluster_protocol();
  status.is_version_held = store.is_version_held();
  status.compared = node.comparison().standing(status.id).at;
  status.divergences = store.kv().count(kDivergenceNamespace);
  status.work = node.store().meter().done();
  status.malformed_entries = node.context().malformed_entries;
  status.log_first = raft.log().stored_base().next();
  status.checkpoint_applied = node.checkpoint_applied();
  if (node.context().boot.has_database) status.database_applied = node.database().applied();
  status.elections_total = store.leader_changes();
  status.failovers_total = node.transfer_requests().failovers();
  status.counters = raft.counters();
  return status;
}

RecoveryInfo recovery_info_of(const Node& node, Now now) {
  const Raft& raft = node.raft();
  RecoveryInfo info;
  info.cluster_id = raft.hard_state().cluster_id;
  // What is not on this disk yet may be lost with the process.
  info.last_index = raft.log().durable();
  info.last_term = raft.log().term_at(info.last_index).value_or(Term{});
  info.is_settled = info.last_index == raft.log().last_index();
  info.committed = std::max(raft.commit(), raft.leader_commit());
  info.voters = raft.log().configuration().voters();
  info.is_voter = raft.is_voter();
  info.silence = raft.is_leader() ? Duration{0} : now.mono - raft.last_leader_contact();
  info.is_lost = info.voters > 0 && info.silence > 2 * raft.contact_timeout();
  info.is_contradicted = node.context().is_contradicted(now);
  info.is_lost = (info.is_lost || info.is_contradicted) && !node.context().boot.is_replica;
  return info;
}

}  // namespace patronus
