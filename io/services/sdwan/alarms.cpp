#include "io/services/sdwan/alarms.h"

#include <algorithm>
#include <chrono>

#include "io/contract/sdwan/alarms.h"
#include "io/contract/sdwan/maintenance_windows.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/events/limits.h"
#include "io/services/events/records.h"
#include "io/services/sdwan/network_metrics.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/routing_alarms.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {
namespace {

sdwan::Alarms present_alarms(const SdwanService& node, Now now,
                             const sdwan::AlarmChoice& is_wanted = nullptr) {
  const Tables& tables = node.state.tables();
  if (tables.sites().empty()) return {};
  node.gateway.meter().add((network_rows(tables) + 4 * tables.pair_count()) * limits::kCopiedRowWork);
  auto& [version, overlaps] = node.overlaps;
  if (version != tables.version()) overlaps = sdwan::find_overlaps(tables, node.gateway.meter());
  version = tables.version();
  const NodeId leader = node.control.leader_id();
  const bool is_cut_off = node.is_cut_off(leader, now);
  return sdwan::find_alarms(tables, node.cluster_stamp(now).wall_ms, is_cut_off ? leader : NodeId(),
                            is_wanted, sdwan::routing_alarms(tables, node.cluster_stamp(now), overlaps));
}

// A site or line that keeps failing has its alarm also while it answers.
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
    const std::string name = "site \"" + site->fields.name + "\"";
    alarms.all.push_back(
        {.code = is_line ? "line_down" : "site_down",
         .is_critical = event.severity == contract::EventSeverity::kCritical,
         .site = site,
         .line = is_line ? &*line : nullptr,
         .since_wall_ms = event.began_at.unix_ms,
         .text = (is_line ? "the " + line->interface_type + " uplink of " + name + " (" + line->address + ")"
                          : name) +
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

// With as many alarms as a request may ask for.
const contract::AlarmList& alarm_list(const SdwanService& node, Now now) {
  return node.alarms.get(now.mono, network_rows(node.state.tables()), [&] {
    const sdwan::Alarms alarms = current_alarms(node, now);
    contract::AlarmList list{.total = alarms.all.size(), .sites_in_maintenance = alarms.sites_in_maintenance};
    for (size_t i = 0; i < std::min(alarms.all.size(), limits::kListItemsMax); ++i)
      list.items.push_back(alarm_view(alarms.all[i]));
    return list;
  });
}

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

std::vector<findings::Finding> alarm_findings(const SdwanService& node, Now now) {
  const contract::AlarmList& alarms = alarm_list(node, now);
  std::vector<findings::Finding> found;
  const auto has_result = [](const auto& path) { return path.second.has_value(); };
  if (node.settings.values().probe_interval == Duration{0} &&
      std::ranges::any_of(node.state.tables().paths(), has_result)) {
    found.push_back({findings::Severity::kOk, "probes_off", "",
                     "probe_interval is 0, so sites and paths show their last results, which may be stale",
                     "set it to a duration such as 1s to resume probing", "", false, "warning"});
  }
  for (const contract::AlarmView& alarm : alarms.items) {
    findings::Finding& one = found.emplace_back();
    one.alarm = alarm.severity;
    if (found.size() > limits::kAlarmFindingsMax) {
      one.code = "more_alarms";
      one.text = "additional alarms not shown: " + std::to_string(alarms.total - limits::kAlarmFindingsMax);
      one.remedy = "run `patronusctl alarm list` to see all alarms";
      break;
    }
    one.code = alarm.code;
    one.text = alarm.text;
    one.remedy = alarm.remedy;
  }
  return found;
}

events::Survey survey_alarms(const SdwanService& node, const events::SubjectIds& subjects, Now now) {
  size_t others = 0;
  sdwan::Alarms alarms = present_alarms(node, now, [&](const sdwan::Alarm& alarm) {
    if (alarm.code == "sites_never_seen" || (alarm.site == nullptr && alarm.policies.empty())) return true;
    return subjects.contains(alarm.site != nullptr ? alarm.site->id : alarm.policies.front()->id) ||
           others++ <= limits::kOpenEventsMax;
  });
  events::Survey survey{.left_out = alarms.left_out};
  for (sdwan::Alarm& alarm : alarms.all) {
    const contract::EventSubject subject = subject_of_alarm(alarm);
    const std::string command =
        subject.kind == contract::SubjectKind::kSite     ? "patronusctl site show " + subject.id
        : subject.kind == contract::SubjectKind::kPolicy ? "patronusctl policy show " + subject.id
                                                         : "patronusctl alarm list";
    survey.problems.push_back({.code = std::string(alarm.code),
                               .subject = subject,
                               .severity = alarm.is_critical ? contract::EventSeverity::kCritical
                                                             : contract::EventSeverity::kWarning,
                               .text = std::move(alarm.text),
                               .remedy = alarm.remedy + ". For details, run: " + command,
                               .command = command,
                               .began_at = {alarm.code.ends_with("_down") ? alarm.since_wall_ms : 0}});
  }
  return survey;
}

const std::string& network_metrics(SdwanService& node, Now now) {
  auto& [text, until] = node.network_metrics;
  if (now.mono < until) return text;
  until = now.mono + std::max<Duration>(std::chrono::seconds(1),
                                        Overview<std::string>::life(network_rows(node.state.tables())));
  text =
      render_network_metrics(node.state.tables(), current_alarms(node, now), node.cluster_stamp(now).wall_ms);
  return text;
}

std::span<const Operation> alarm_operations() { return kAlarmOperations; }

}  // namespace patronus::api
