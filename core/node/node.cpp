#include "core/node/node.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <type_traits>
#include <utility>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/node/log_compaction.h"

namespace patronus {
namespace {

// Calls the one of several lambdas that takes the alternative of a variant.
template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};

// Work that concerns several duties, or that comes later than its duty's own step. Like a duty, it has step()
// and deadline().
template <auto kStep, auto kDeadline, typename Owner>
struct Part {
  Owner& owner;

  void step(Now now, Effects& out) const { (owner.*kStep)(now, out); }
  Instant deadline() const {
    if constexpr (std::is_null_pointer_v<decltype(kDeadline)>) {
      return Instant::never();
    } else {
      return (owner.*kDeadline)();
    }
  }
};
template <auto kStep, auto kDeadline = nullptr, typename Owner>
Part<kStep, kDeadline, Owner> part(Owner& owner) {
  return {owner};
}

}  // namespace

template <typename Self>
auto Node::duties(Self& node) {
  using std::ref;
  return std::make_tuple(
      part<&Node::try_bootstrap>(node), ref(node.link_probes_), ref(node.leadership_), ref(node.requests_),
      part<&Node::apply_committed, &Node::next_apply>(node), part<&Intake::step>(node.context_.intake),
      part<&Node::write_checkpoints, &Node::next_checkpoint>(node), ref(node.memory_), ref(node.log_reader_),
      ref(node.database_), ref(node.state_transfer_), ref(node.rollback_guard_),
      part<&Requests::serve_reads>(node.requests_), ref(node.upkeep_), ref(node.comparison_),
      ref(node.log_comparison_), part<&Node::drain_if_leaving>(node), ref(node.departure_),
      ref(node.admission_), ref(node.reconfiguration_), ref(node.scripts_),
      part<&Requests::retry_and_expire>(node.requests_), ref(node.transfer_requests_),
      ref(node.replica_feed_), ref(node.timing_));
}

Node::Node(Boot boot, std::string version, Now now)
    : context_(std::move(boot), std::move(version), now),
      random_(context_.boot.seed ^ 0x6e6f6465),
      bootstrap_(context_.boot.founding_nodes, context_.boot.founding_by_name),
      last_index_at_start_(raft().log().last_index()),
      checkpointer_(context_.boot.pace, store().applied()),
      memory_(context_, checkpointer_),
      log_reader_(context_),
      undecodable_(context_),
      rollback_guard_(context_, now),
      departure_(context_),
      database_(context_, health_),
      link_probes_(context_),
      leadership_(context_, database_, link_probes_),
      transfer_requests_(context_),
      state_transfer_(context_, checkpointer_, now),
      reconfiguration_(context_),
      scripts_(context_),
      requests_(context_, reconfiguration_, scripts_),
      upkeep_(context_, requests_),
      admission_(context_, requests_),
      comparison_(context_, requests_),
      log_comparison_(context_, requests_),
      replica_feed_(context_, requests_),
      timing_(context_) {
  context_.store.set_response_limits(context_.boot.responses);
  for (const char* component : {"wal", "keys", "clients"}) health_.add(component, now);
  if (!context_.boot.worker.empty()) health_.add(context_.boot.worker, now, limits::kEngineSilenceMax);
  if (context_.boot.has_database) health_.add("database", now, limits::kDatabaseSilenceMax);
}

void Node::start(Now now, Effects& out) {
  Boot& boot = context_.boot;
  Raft& raft = context_.raft;
  raft.start(context_.epochs.start(), out);
  // Raft has the entries now; a second copy would waste memory.
  boot.entries.clear();
  boot.entries.shrink_to_fit();
  if (boot.forces_new_cluster && raft.hard_state().cluster_id != *boot.forces_new_cluster) {
    const Member self{boot.id, boot.incarnation, boot.peer_address, boot.api_address, MemberState::kVoter};
    raft.bootstrap(now, {*boot.forces_new_cluster, {self}}, out);
  }
  requests_.start();
  transfer_requests_.start();
  health_.ok("wal", now);
  health_.ok("keys", now);
  health_.ok("clients", now);
  // Only a started node can be told what its archive lacks, so it compacts nothing yet.
  archived_ = raft.log().stored_base();
  memory_.count();
  do_duties(now, out);
  archived_.reset();
}

void Node::step(Now now, Event&& event, Effects& out) {
  PATRONUS_ASSERT(requests_.is_started(), "a node is started before it is stepped");
  if (const auto* report = std::get_if<Report>(&event)) return note(now, *report);
  Raft& raft = context_.raft;
  const bool was_transferring = raft.is_transferring();
  context_.reports.set_write_pace(leadership_.disk_pace().pace(now.mono));
  // After a long turn, the leader's messages may still wait to be read. The shell reads its input between two
  // Wake events, so only these may start an election.
  const bool is_due =
      raft.deadline() <= now.mono && (raft.is_leader() || std::holds_alternative<Wake>(event));
  if (is_due) raft.tick(now, out);
  const bool is_request = std::holds_alternative<ClientWrite>(event) ||
                          std::holds_alternative<ClientRead>(event) ||
                          std::holds_alternative<ScriptSaid>(event);
  handle(now, std::move(event), out);
  // Requests come in bursts, and only add to what is pending. So the duties look at a burst once.
  if (is_request && !is_due && context_.boot.waits_for_flush) {
    duties_wait_ = true;
    return requests_.serve_reads(now, out);
  }
  if (was_transferring && !raft.is_transferring()) requests_.end_transfer(now, out);
  do_duties(now, out);
  invariants_.check(raft);
}

// Applying commits nothing, and answering proposes nothing, so one pass is enough.
void Node::do_duties(Now now, Effects& out) {
  duties_wait_ = false;
  std::apply([&](auto&&... duty) { (duty.step(now, out), ...); }, duties(*this));
}

Instant Node::deadline() const {
  if (needs_flush()) return Instant{};
  return std::apply([&](const auto&... duty) { return std::min({raft().deadline(), duty.deadline()...}); },
                    duties(*this));
}

void Node::note(Now now, const Report& report) {
  const Overloaded route{[&](const ComponentReport& e) { health_.report(e.component, e.ok, e.text, now); },
                         [&](const LogWriteBegan&) { leadership_.disk_pace().began(now.mono); },
                         [&](const LogRoom& e) { context_.raft.set_log_space(e.left); },
                         [&](const CopyWanted& e) {
                           if (e.in_database) return database_.hurry();
                           checkpointer_.hurry();
                         },
                         [&](const SessionUsed& e) { upkeep_.session_used(now, e.id); },
                         [&](const ArchivedThrough& e) {
                           archived_ = e.index;
                           log_reader_.set_archive_needs(e.needed);
                         },
                         [&](const MemoryHeld& e) { memory_.on_report(e); },
                         [&](const DiskFree& e) { free_disk_ = e.bytes; },
                         [&](const FilesLost& e) { departure_.on_files_lost(now, e); }};
  std::visit(route, report);
}

void Node::handle(Now now, Event&& event, Effects& out) {
  const Overloaded route{
      [&](LinkUp& e) { on_link_up(now, std::move(e.peer), out); },
      [&](LinkLost& e) {
        bootstrap_.link_lost(e.peer);
        context_.links.erase(e.peer);
        replica_feed_.link_lost(e.peer);
      },
      [&](PeerGone& e) {
        context_.raft.peer_gone(now, e.peer, e.on_purpose, out);
        if (e.on_purpose) replica_feed_.stopped(now, e.peer, out);
      },
      [&](JoiningNodeCame& e) {
        if (e.joining_node.is_replica) return replica_feed_.came(e.joining_node);
        bootstrap_.came(e.joining_node.id);
        admission_.came(now, e.joining_node);
      },
      [&](JoiningNodeLeft& e) {
        bootstrap_.left(e.joining_node);
        admission_.left(e.joining_node);
        replica_feed_.left(e.joining_node);
      },
      [&](PeersSought& e) {
        bootstrap_.searches(std::move(e.waits_for));
        bootstrap_.lists_itself(e.lists_itself);
        if (namesake_.text.empty() != e.namesake.empty()) namesake_.since = now.wall;
        namesake_.text = std::move(e.namesake);
      },
      [&](ClusterAbandoned& e) { departure_.on_abandoned(now, e, out); },
      [&](PeerMessage& e) { on_message(now, e, out); },
      [&](WriteDone& e) {
        leadership_.disk_pace().done(e.took);
        if (leadership_.disk_pace().is_settled())
          link_probes_.synced(now, leadership_.disk_pace().pace(now.mono));
        context_.epochs.persisted(e.id);
        context_.raft.persisted(now, e.id, out);
      },
      [&](CheckpointTaken& e) {
        checkpointer_.taken(e.is_lost);
        memory_.count();
        if (checkpointer_.durable() == checkpointer_.latest()) context_.intake.age_debts();
      },
      [&](LogRead& e) { log_reader_.on_read(now, std::move(e), out); },
      [&](Projected& e) { database_.on_projected(now, e, out); },
      [&](DatabaseReport& e) {
        database_.on_report(now, e);
        if (e.state == DatabaseState::kDamaged) leadership_.review_soon(now);
      },
      [&](SnapshotMade& e) { state_transfer_.on_made(now, e, out); },
      // The state in memory is complete, so the store can be written again from there. Stopping the process
      // would lose that state, which in a cluster of one node is the last copy.
      [&](CheckpointDamaged& e) {
        if (checkpointer_.start_rebuild())
          out.emplace_back(Notice{NoticeKind::kCheckpointFault, e.reason + "; rebuilding it from memory"});
      },
      [&](PartWritten& e) { state_transfer_.on_kept(now, e, out); },
      [&](ClientWrite& e) { requests_.on_write(now, e, out); },
      [&](ClientRead& e) { requests_.on_read(now, e, out); },
      [&](ClientTransfer& e) { transfer_requests_.on_client(now, e, out); },
      [&](ScriptSaid& e) { scripts_.on_said(now, e, out); },
      [&](ScriptsEnded& e) { scripts_.on_ended(now, e, out); },
      [&](Flush&) {
        requests_.flush(now, out);
        context_.raft.flush(now, out);
      },
      [&](Retune& e) {
        timing_.change(now, e.timeouts);
        leadership_.retune(e);
      },
      [&](Drain& e) { drain(now, e.on, out); }, [](Report&) {},
      [&](Wake&) {
        for_applying_.renew_in_full();
        unpaid_work_ -= std::min(unpaid_work_, TurnBudget::of_turn());
        for_chores_.renew();
      }};
  std::visit(route, event);
}

void Node::drain(Now now, bool on, Effects& out) {
  if (on && !is_draining()) checkpointer_.hurry();
  leadership_.drain(now, on, out);
}

// A node that is being removed drains first, so that load balancers send its clients elsewhere while it still
// serves.
void Node::drain_if_leaving(Now now, Effects& out) {
  if (!is_draining() && is_leaving()) drain(now, true, out);
}

void Node::on_link_up(Now now, PeerIdentity&& peer, Effects& out) {
  if (peer.is_replica) return replica_feed_.linked(now, peer, out);
  const NodeId id = peer.id;
  const Incarnation incarnation = peer.incarnation;
  // A replica follows whom the members elect, so it judges no disks.
  if (!context_.boot.is_replica) rollback_guard_.met(peer, out);
  log_comparison_.linked(peer);
  bootstrap_.link_up(peer);
  context_.link_up(now, std::move(peer));
  admission_.linked(now, id);
  comparison_.report_soon();
  if (!raft().log().configuration().empty() && !raft().is_member(id, incarnation) &&
      std::exchange(last_nonmember_, incarnation) != incarnation) {
    out.emplace_back(Notice{
        NoticeKind::kFaultyPeer,
        "node " + id + " is not a cluster member with data directory ID " + to_hex(incarnation.value)});
  }
  context_.raft.link_up(now, id, incarnation, out);
  // Messages sent over the previous link may be lost, so the leader gets all pending requests again.
  if (id == context_.known_leader) context_.known_leader.clear();
}

void Node::on_message(Now now, PeerMessage& event, Effects& out) {
  if (is_from_outside(context_, event)) return;
  if (event.is_from_replica) return on_replicas_message(now, event, out);
  MessageBody& body = event.message.body;
  // A contradiction counts before a rollback: then an operator chooses which data is given up.
  if (const auto* report = std::get_if<LogReport>(&body)) {
    log_comparison_.on_report(now, event, *report, out);
    return rollback_guard_.hear(event, *report, out);
  }
  // The link to a node whose log isn't trusted works all the same.
  if (std::holds_alternative<LinkProbe>(body) || std::holds_alternative<LinkProbeResponse>(body))
    return on_own_message(now, event, out);
  if (log_comparison_.ignores(now, event, out) ||
      rollback_guard_.ignores(now, event.from, event.incarnation, out))
    return;
  if (is_of_the_node(body)) return on_own_message(now, event, out);
  const bool is_heartbeat = std::holds_alternative<Heartbeat>(body);
  // The response must not overtake earlier writes, or they would count as lost (Requests::retry_lost).
  if (is_heartbeat) requests_.send_forwarded(out);
  if (is_heartbeat && context_.reports.priority() > 0)
    context_.reports.set_reaches_majority(context_.reaches_majority());
  auto* append = std::get_if<AppendRequest>(&body);
  if (append != nullptr && event.message.term >= raft().term()) undecodable_.leave_out(*append);
  if (const auto* response = std::get_if<HeartbeatResponse>(&body))
    rollback_guard_.hear(event, *response, out);
  // A node whose disk was damaged belongs to a cluster already. It must not join another one that is
  // bootstrapped.
  const ClusterId& lost = context_.boot.lost_cluster;
  if (!lost || raft().hard_state().cluster_id || event.message.cluster_id == lost)
    context_.raft.receive(now, event.from, event.incarnation, to_raft(std::move(event.message)), out);
  if (is_heartbeat && !context_.boot.is_replica) rollback_guard_.hear_leader(event, out);
}

void Node::on_replicas_message(Now now, PeerMessage& event, Effects& out) {
  if (!is_for_replicas_to_send(event.message.body) || context_.is_members_id(event.from) ||
      store().replicas().find(event.from, event.incarnation) == nullptr)
    return;
  if (is_of_the_node(event.message.body)) return on_own_message(now, event, out);
  context_.raft.receive(now, event.from, event.incarnation, to_raft(std::move(event.message)), out);
}

void Node::on_own_message(Now now, PeerMessage& event, Effects& out) {
  MessageBody& body = event.message.body;
  if (const auto* said = std::get_if<NotMember>(&body))
    return departure_.on_not_member(now, event, *said, out);
  if (std::holds_alternative<DiskRolledBack>(body)) {
    log_comparison_.report_soon();
    return departure_.on_disk_rolled_back(now, event, out);
  }
  if (std::holds_alternative<MembersRequest>(body)) return list_members(context_, event.from, out);
  // on_part() checks that this node has asked the sender, which may no longer lead, or be unknown to this
  // node.
  if (auto* part = std::get_if<SnapshotPart>(&body))
    return state_transfer_.on_part(now, event, std::move(*part), out);
  // A node whose log is behind may not know its leader as a member yet.
  const bool belongs = event.message.cluster_id == raft().hard_state().cluster_id &&
                       (event.is_from_replica || raft().is_member(event.from, event.incarnation) ||
                        event.from == raft().leader());
  if (!belongs) return;
  if (const auto* writes = std::get_if<ForwardWrites>(&body))
    requests_.on_forwarded(now, event, *writes, out);
  if (const auto* refused = std::get_if<WritesRefused>(&body)) requests_.on_refused(*refused, out);
  if (const auto* delayed = std::get_if<WritesDelayed>(&body)) requests_.on_delayed(now, *delayed);
  if (const auto* request = std::get_if<ReadIndexRequest>(&body))
    requests_.on_read_request(now, event.from, *request, out);
  if (const auto* response = std::get_if<ReadIndexResponse>(&body))
    requests_.on_read_response(now, *response);
  if (const auto* request = std::get_if<TransferRequest>(&body))
    transfer_requests_.on_request(now, event, *request, out);
  if (const auto* refused = std::get_if<TransferRefused>(&body))
    transfer_requests_.on_refused(now, *refused, out);
  if (const auto* offer = std::get_if<OfferSnapshot>(&body))
    state_transfer_.on_offer(now, event, *offer, out);
  if (const auto* fetch = std::get_if<FetchPart>(&body))
    state_transfer_.on_fetch_part(now, event, *fetch, out);
  if (auto* report = std::get_if<StateReport>(&body))
    comparison_.on_report(now, event, std::move(*report), out);
  if (auto* probe = std::get_if<LinkProbe>(&body)) link_probes_.on_probe(now, event, std::move(*probe), out);
  if (const auto* response = std::get_if<LinkProbeResponse>(&body))
    link_probes_.on_response(now, event, *response);
}

void Node::try_bootstrap(Now now, Effects& out) {
  if (raft().hard_state().cluster_id || context_.boot.is_replica) return;
  for (NodeId& peer : bootstrap_.begin_confirmation(context_.boot)) out.emplace_back(Redial{std::move(peer)});
  if (const std::optional<Configuration> first = bootstrap_.try_bootstrap(context_.boot, random_))
    context_.raft.bootstrap(now, *first, out);
}

void Node::write_checkpoints(Now now, Effects& out) {
  checkpointer_.set_short_of_room(raft().room() < LogSpace::kUnknown);
  checkpointer_.set_draining(is_draining());
  checkpointer_.step(now.mono, context_.store, out);
  // While the checkpoint store is damaged, the log is needed to recover the state.
  const bool may_compact = !checkpointer_.is_damaged();
  const LogRetention& retention = context_.boot.retention;
  const Index checkpointed = checkpointer_.durable();
  if (may_compact && compact_log(context_.raft, now, retention,
                                 {checkpointed, state_transfer_.held_after(), archived_, free_disk_}))
    out.emplace_back(CompactLog{raft().log().needless_on_disk()});
  stores_more_ = raft().log().base_index() < checkpointed &&
                 store_log(context_.raft, retention, checkpointed, memory_.cached_log_max());
  if (MUTANT(kCompactBeforeCheckpoint)) out.emplace_back(CompactLog{store().applied()});
}

bool Node::is_leaving() const {
  const auto& leaving = store().members().leaving();
  const auto own = leaving.find(context_.boot.id);
  return own != leaving.end() && own->second.incarnation == context_.boot.incarnation;
}

Outcome Node::try_member_op(Now now, const MemberOp& op) const {
  Members trial = store().members();
  const Outcome outcome = trial.apply(op, store().applied()).outcome;
  if (outcome != Outcome::kOk) return outcome;
  if (context_.heard_leader(now).empty()) return Outcome::kNoLeader;
  return reconfiguration_.obstacle(now, op).value_or(Outcome::kOk);
}

std::vector<PeerTarget> Node::peer_targets() const {
  std::vector<PeerTarget> targets = admission_.peer_targets();
  replica_feed_.add_targets(targets);
  return targets;
}

Node::TargetsVersion Node::targets_version() const {
  const Index index = raft().log().configuration_index();
  // If the term is unknown, the configuration was compacted, and so committed: its index is enough.
  return {index, raft().log().term_at(index).value_or(Term{}), store().members().version(),
          admission_.version() + replica_feed_.version()};
}

}  // namespace patronus
