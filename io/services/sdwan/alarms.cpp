// The alarms of the network, as this node's state shows them.
#include <algorithm>
#include <chrono>

#include "io/contract/sdwan/alarms.h"
#include "io/contract/sdwan/limits.h"
#include "io/contract/sdwan/maintenance_windows.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/events/limits.h"
#include "io/services/events/records.h"
#include "io/services/sdwan/network_metrics.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/reasons.h"
#include "io/services/sdwan/probes/routing_alarms.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {
namespace {

sdwan::Alarms present_alarms(const SdwanService& node, Now now,
                             const sdwan::AlarmChoice& is_wanted = nullptr) {
  const Tables& tables = node.state.tables();
  if (tables.sites().empty()) return {};
  node.gateway.meter().add((node.rows() + 4 * tables.pair_count()) * limits::kCopiedRowWork);
  auto& [version, overlaps] = node.overlaps;
  if (version != tables.version()) overlaps = sdwan::find_overlaps(tables, node.gateway.meter());
  version = tables.version();
  const NodeId leader = node.control.leader_id();
  const bool is_cut_off = node.report_of(leader, now).probes_cut_off;
  return sdwan::find_alarms(tables, node.cluster_stamp(now).wall_ms, is_cut_off ? leader : NodeId(),
                            is_wanted, sdwan::routing_alarms(tables, node.cluster_stamp(now), overlaps));
}

// Returns the present alarms, plus an alarm for each flapping site or uplink that is reachable at the moment.
sdwan::Alarms current_alarms(const SdwanService& node, Now now) {
  sdwan::Alarms alarms = present_alarms(node, now);
  const size_t present = alarms.all.size();
  for (const events::StoredEvent& stored : events::open_events(node.state)) {
    const contract::ClusterEvent& event = stored.event;
    const bool is_line = event.code == "line_down";
    if (event.flaps == 0 || event.in_maintenance || (!is_line && event.code != "site_down")) continue;
    const Site* site = node.state.tables().site(event.subject.id);
    if (site == nullptr || sdwan::is_in_maintenance(site->fields.details, node.cluster_stamp(now).wall_ms))
      continue;
    const std::vector<SiteEndpoint>& lines = site->fields.endpoints;
    const auto is_meant = [&](const SiteEndpoint& line) {
      return !is_line || line.address == event.subject.endpoint;
    };
    const auto answers = [&](const SiteEndpoint& line) {
      const EndpointState* state = node.state.tables().endpoint(site->id, line.address);
      return is_meant(line) && state != nullptr && state->reachable;
    };
    const auto line = std::ranges::find_if(lines, answers);
    if (line == lines.end()) continue;
    alarms.all.push_back(
        {.code = is_line ? "line_down" : "site_down",
         .is_critical = event.severity == contract::EventSeverity::kCritical,
         .site = site,
         .line = is_line ? &*line : nullptr,
         .since_wall_ms = event.began_at.unix_ms,
         .text =
             (is_line ? sdwan::describe_uplink(*site, line->address) : "site \"" + site->fields.name + "\"") +
             " is currently reachable, but has gone down " + std::to_string(event.flaps + 1) + " times",
         .remedy = event.remedy});
  }
  if (alarms.all.size() > present) std::ranges::stable_partition(alarms.all, &sdwan::Alarm::is_critical);
  return alarms;
}

contract::EventSubject subject_of_alarm(const sdwan::Alarm& alarm) {
  if (const Policy* policy = alarm.policy())
    return {contract::SubjectKind::kPolicy, policy->id, policy->fields.name};
  if (alarm.site == nullptr || alarm.code == "sites_never_seen") return {contract::SubjectKind::kNetwork};
  return {contract::SubjectKind::kSite, alarm.site->id, alarm.site->fields.name,
          alarm.line == nullptr ? "" : alarm.line->address};
}

contract::AlarmView alarm_view(const sdwan::Alarm& alarm) {
  contract::AlarmView view{.code = std::string(alarm.code),
                           .severity = std::string(alarm.severity()),
                           .text = alarm.text,
                           .remedy = alarm.remedy,
                           .since = {alarm.since_wall_ms}};
  if (alarm.site != nullptr) view.site = {alarm.site->id, alarm.site->fields.name};
  if (alarm.line != nullptr) view.endpoint = alarm.line->address;
  for (size_t i = 0; i < std::min(alarm.policies.size(), limits::kAlarmPoliciesShown); ++i)
    view.policies.push_back({alarm.policies[i]->id, alarm.policies[i]->fields.name});
  view.policy_count = alarm.policies.size();
  return view;
}

// Returns the cached list, which has as many alarms as the largest page.
const contract::AlarmList& alarm_list(const SdwanService& node, Now now) {
  return node.alarms.get(now.mono, node.rows(), [&] {
    const sdwan::Alarms alarms = current_alarms(node, now);
    contract::AlarmList list{.total = alarms.all.size(), .sites_in_maintenance = alarms.sites_in_maintenance};
    for (size_t i = 0; i < std::min(alarms.all.size(), limits::kListItemsMax); ++i)
      list.items.push_back(alarm_view(alarms.all[i]));
    return list;
  });
}

class SiteAlarmContext final : public events::AlarmContext {
 public:
  SiteAlarmContext(const Tables& tables, int64_t now_ms) : tables_(tables), now_ms_(now_ms) {}

  void note_cause(const contract::ClusterEvent& event) override {
    if (event.code == "site_down") down_sites_.insert(event.subject.id);
    if (event.code == "line_down") sites_with_down_lines_.insert(event.subject.id);
  }
  // The uplinks and paths of a site fail and recover at slightly different times, so their alarms count as
  // consequences of the site's alarm.
  bool is_consequence(const contract::ClusterEvent& event) const override {
    if (event.code == "site_down" || event.code == "policy_overlap" || event.code == "cost_missing")
      return false;
    return touches(event, down_sites_) ||
           (event.code != "line_down" && touches(event, sites_with_down_lines_));
  }
  bool is_hidden(const contract::ClusterEvent& event) const override {
    return event.code != "site_down" && touches(event, down_sites_);
  }
  bool is_planned(const contract::ClusterEvent& event) const override {
    return std::ranges::any_of(sites_of(event.subject), [&](const std::string& id) {
      const Site* site = tables_.site(id);
      return site != nullptr && sdwan::is_in_maintenance(site->fields.details, now_ms_);
    });
  }
  Duration hold_down(const contract::ClusterEvent& event) const override {
    return event.code == "site_down" ? limits::kSiteHoldDown : limits::kEventHoldDown;
  }

 private:
  // Returns the id of the subject if it is a site, or the ids of the sites that a policy names.
  std::vector<std::string> sites_of(const contract::EventSubject& subject) const {
    if (subject.kind == contract::SubjectKind::kSite) return {subject.id};
    const Policy* policy =
        subject.kind == contract::SubjectKind::kPolicy ? tables_.policy(subject.id) : nullptr;
    if (policy == nullptr) return {};
    if (!policy->fields.source_tag.empty()) return {policy->fields.destination_site};
    return {policy->fields.source_site, policy->fields.destination_site};
  }
  bool touches(const contract::ClusterEvent& event, const events::SubjectIds& sites) const {
    return std::ranges::any_of(sites_of(event.subject),
                               [&](const std::string& id) { return sites.contains(id); });
  }

  const Tables& tables_;
  int64_t now_ms_;
  events::SubjectIds down_sites_;
  events::SubjectIds sites_with_down_lines_;
};

Step list_alarms(SdwanService& node, Call& call, Now now) {
  const PageWanted page = TRY(page_wanted(call.request));
  contract::AlarmList list = alarm_list(node, now);
  node.gateway.meter().add(list.items.size() * limits::kCopiedRowWork);
  list.items.resize(std::min(list.items.size(), page.limit));
  return respond_with(list);
}

const Operation kAlarmOperations[] = {
    {.route = contract::kListAlarms,
     .id = "alarms",
     .summary = "List alarms for sites, uplinks and policies, grouped by cause",
     .description = "Served from this node's local state, even when there is no leader. Sorted by severity, "
                    "highest first.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kLimit},
     .results = {{200, "The alarms."}},
     .handler = list_alarms},
};

}  // namespace

std::vector<findings::Finding> SdwanService::alarm_findings(Now now) const {
  const contract::AlarmList& list = alarm_list(*this, now);
  std::vector<findings::Finding> found;
  const auto has_result = [](const auto& path) { return path.second.has_value(); };
  if (settings.values().probe_interval == Duration{0} &&
      std::ranges::any_of(state.tables().paths(), has_result)) {
    found.push_back({findings::Severity::kOk, "probes_off", "",
                     "probe_interval is 0, so sites and paths show their last results, which may be stale",
                     "set it to a duration such as 1s to resume probing", "", false, "warning"});
  }
  for (const contract::AlarmView& alarm : list.items) {
    findings::Finding& finding = found.emplace_back();
    finding.alarm = alarm.severity;
    if (found.size() > limits::kAlarmFindingsMax) {
      finding.code = "more_alarms";
      finding.text = "additional alarms not shown: " + std::to_string(list.total - limits::kAlarmFindingsMax);
      finding.remedy = "run `patronusctl alarm list` to see all alarms";
      break;
    }
    finding.code = alarm.code;
    finding.text = alarm.text;
    finding.remedy = alarm.remedy;
  }
  return found;
}

events::Scan SdwanService::scan_alarms(const events::SubjectIds& subjects, Now now) const {
  size_t others = 0;
  sdwan::Alarms present = present_alarms(*this, now, [&](const sdwan::Alarm& alarm) {
    if (alarm.code == "sites_never_seen" || (alarm.site == nullptr && alarm.policies.empty())) return true;
    return subjects.contains(alarm.site != nullptr ? alarm.site->id : alarm.policies.front()->id) ||
           others++ <= limits::kOpenEventsMax;
  });
  events::Scan scan{.left_out = present.left_out};
  for (sdwan::Alarm& alarm : present.all) {
    const contract::EventSubject subject = subject_of_alarm(alarm);
    const std::string command =
        subject.kind == contract::SubjectKind::kSite     ? "patronusctl site show " + subject.id
        : subject.kind == contract::SubjectKind::kPolicy ? "patronusctl policy show " + subject.id
                                                         : "patronusctl alarm list";
    scan.problems.push_back({.code = std::string(alarm.code),
                             .subject = subject,
                             .severity = alarm.is_critical ? contract::EventSeverity::kCritical
                                                           : contract::EventSeverity::kWarning,
                             .text = std::move(alarm.text),
                             .remedy = alarm.remedy + ". For details, run: " + command,
                             .command = command,
                             .began_at = {alarm.code.ends_with("_down") ? alarm.since_wall_ms : 0}});
  }
  return scan;
}

std::unique_ptr<events::AlarmContext> SdwanService::alarm_context(Now now) const {
  return std::make_unique<SiteAlarmContext>(state.tables(), cluster_stamp(now).wall_ms);
}

// /metrics needs no credentials, so the metrics of sites, paths, policies and alarms are cached for a second,
// and longer for a large network.
std::string SdwanService::metrics_text(Now now) {
  auto& [text, until] = network_metrics;
  if (now.mono >= until) {
    until = now.mono + std::max<Duration>(std::chrono::seconds(1), Overview<std::string>::ttl(rows()));
    text = render_network_metrics(state.tables(), current_alarms(*this, now), cluster_stamp(now).wall_ms);
  }
  return (probes ? render_probe_metrics(*probes) : "") + text;
}

std::span<const Operation> alarm_operations() { return kAlarmOperations; }

}  // namespace patronus::api
