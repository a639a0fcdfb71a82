// The background work of a cluster member: records its own key, zone and addresses in the state, sends its
// report to the other nodes, and records findings and alarms as events.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/member_reports.h"
#include "core/node/node.h"
#include "io/base/limits.h"
#include "io/contract/codec.h"
#include "io/contract/limits.h"
#include "io/node/operations/duties.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/members/capacity.h"
#include "io/services/cluster/records/node_keys.h"
#include "io/services/cluster/records/placement.h"
#include "io/services/cluster/service.h"
#include "io/services/cluster/status/cluster.h"
#include "io/services/cluster/status/event_survey.h"
#include "io/services/events/maintenance.h"
#include "io/services/events/recorder.h"

namespace patronus::api {
namespace {

// Every node tries to store the CA, because the node that has the CA's files may never become the leader.
void keep_certificate_keys(ClusterService& node, DutyHost& host, Now now) {
  host.write_if_any(missing_authority(node.joins, node.state, node.crypto));
  const ProcessFigures process = node.control.process_figures();
  if (!process.peer_key || !node.core.context().is_member()) return;
  host.write_if_any(missing_node_key(node.state, node.self, process.peer_key->name,
                                     process.peer_key->not_after, node.cluster_stamp(now).wall_ms / 1000));
}

void keep_placement(ClusterService& node, DutyHost& host) {
  if (!node.state.members().is_wanted(node.self, node.core.context().boot.incarnation)) return;
  std::optional<BatchOp> change = missing_record(node.state, kZoneNamespace, node.self, node.zone);
  if (!change) change = missing_record(node.state, kEtcdAddressNamespace, node.self, node.etcd_address);
  if (!change)
    change = missing_record(node.state, kSentinelAddressNamespace, node.self, node.sentinel_address);
  // The Redis address doesn't wait for the other records: a script may add an application as soon as the node
  // is ready.
  host.write_if_any(missing_record(node.state, kRedisAddressNamespace, node.self, node.redis_address));
  if (!change && node.core.knows_as_leader()) change = outdated_placement(node.state);
  host.write_if_any(std::move(change));
}

// The leader's reports count too, so that a broken link between two followers doesn't look like an absence.
events::LastContacts last_contacts(const Node& node, bool hears_leader, Now now) {
  const Raft& raft = node.raft();
  events::LastContacts contacts;
  if (!node.context().is_member()) return contacts;
  for (const Member& member : raft.log().configuration().members) {
    if (member.id != raft.self()) contacts[member.id] = node.link_probes().last_response(member);
  }
  if (!hears_leader) return contacts;
  const Instant reported_at = raft.is_leader() ? now.mono : raft.last_leader_contact();
  for (const MemberView& view : member_views(raft, now)) {
    const auto contact = contacts.find(view.id);
    if (contact == contacts.end() || !view.healthy) continue;
    const int64_t age_ms = std::clamp<int64_t>(view.last_contact_ms, 0, in_ms(raft.contact_timeout()));
    const Instant heard = reported_at - std::chrono::milliseconds(age_ms);
    contact->second = std::max(contact->second.value_or(heard), heard);
  }
  return contacts;
}

void record_events(ClusterService& node, DutyHost& host, Now now) {
  events::Recorder& recorder = node.recorder;
  if (!recorder.is_due(now.mono)) return;
  const Raft& raft = node.core.raft();
  const Store& store = node.core.store();
  const bool is_current = node.core.vouches(now) && store.base().term == raft.term();
  const events::RecordingNode self{
      .state = store,
      .now = now.mono,
      .wall_ms = node.core.cluster_stamp(now).wall_ms,
      .contact_timeout = raft.contact_timeout(),
      .is_current = is_current,
      .leads = raft.is_leader(),
      .silence = raft.is_leader() ? Duration{} : now.mono - raft.last_leader_contact(),
      .leader_term = raft.leader().empty() ? Term{} : raft.term(),
      .members = last_contacts(node.core, is_current && !raft.leader().empty(), now)};
  host.write_if_any(recorder.look(self, scanner_of(node, now)));
  // If the query is refused, the estimate is only less precise.
  if (std::optional<history::Query> query = recorder.outages().take_query())
    (void)node.ports.query_history(std::move(*query));
  if (is_current) keep_drain_mark(node, host, now);
}

// A learner sends no reports until it has the configuration, which may follow a large snapshot.
void expect_reports(ClusterService& node, Now now) {
  const Raft& raft = node.core.raft();
  std::vector<NodeId> senders;
  for (const MemberView& view : member_views(raft, now)) {
    const Member* member = raft.log().configuration().find(view.id);
    if (view.healthy && view.id != node.self && member != nullptr && member->votes())
      senders.push_back(view.id);
  }
  node.reports.expect_from(senders, now.mono);
}

// Sends this node's report at each interval. It also sends one as soon as a link comes up or a component
// recovers, so that the other nodes' findings about a node that has just started are current.
class ReportSender {
 public:
  void step(ClusterService& node, DutyHost& host, Now now) {
    if (!is_due(node, now) || node.core.raft().log().configuration().empty()) return;
    expect_reports(node, now);
    const contract::NodeReport report = own_report(node, now);
    std::string text = contract::to_json(report);
    if (text.size() <= limits::kNodeReportBytesMax && !host.send_to_all(NodeReport{std::move(text)})) return;
    node.next_report = now.mono + limits::kNodeReportInterval;
    failing_ = std::ranges::count(report.components, false, &ComponentView::ok);
  }

 private:
  bool is_due(const ClusterService& node, Now now) {
    if (now.mono < next_check_) return false;
    next_check_ = now.mono + kCheckInterval;
    const size_t links = node.core.context().links.size();
    if (std::exchange(links_, links) < links || now.mono >= node.next_report) return true;
    return failing_ > 0 &&
           std::ranges::count(components_of(node.core, now), false, &ComponentView::ok) < failing_;
  }

  static constexpr std::chrono::milliseconds kCheckInterval{10};

  Instant next_check_;
  size_t links_ = 0;
  ptrdiff_t failing_ = 0;  // components in the last report
};

}  // namespace

void keep_drain_mark(ClusterService& node, DutyHost& host, Now now) {
  const Duration left = std::max(node.maintenance_ends, now.mono) - now.mono;
  host.write_if_any(events::missing_drain_mark(node.state, node.self, left));
}

void add_duties(ClusterService& node, Duties& duties) {
  duties.every(limits::kKeyCheckInterval,
               [&node](DutyHost& host, Now now) { keep_certificate_keys(node, host, now); });
  duties.every(limits::kKeyCheckInterval, [&node](DutyHost& host, Now) { keep_placement(node, host); });
  duties.every(limits::kKeyCheckInterval,
               [&node](DutyHost& host, Now now) { host.write_if_any(missing_capacity(node, now)); });
  duties.add([&node](DutyHost& host, Now now) { record_events(node, host, now); });
  duties.add(
      [&node, sender = ReportSender()](DutyHost& host, Now now) mutable { sender.step(node, host, now); });
}

}  // namespace patronus::api
