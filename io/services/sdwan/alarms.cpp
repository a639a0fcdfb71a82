#include "io/services/sdwan/alarms.h"

#include <algorithm>
#include <chrono>

#include "io/contract/sdwan/alarms.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/sdwan/network_metrics.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {
namespace {

sdwan::Alarms current_alarms(const SdwanService& node, Now now) {
  const Tables& tables = node.state.tables();
  if (tables.sites().empty()) return {};
  node.gateway.meter().add((tables.sites().size() + tables.paths().size()) * limits::kCopiedRowWork);
  const NodeId leader = node.control.leader_id();
  const bool is_cut_off = node.is_cut_off(leader, now);
  return sdwan::find_alarms(tables, node.cluster_stamp(now).wall_ms, is_cut_off ? leader : NodeId());
}

contract::AlarmView alarm_view(const sdwan::Alarm& alarm) {
  contract::AlarmView view{std::string(alarm.code),
                           std::string(alarm.severity()),
                           alarm.text,
                           alarm.remedy,
                           {alarm.since_wall_ms}};
  if (alarm.site != nullptr) view.site = {alarm.site->id, alarm.site->fields.name};
  if (alarm.line != nullptr) view.endpoint = alarm.line->address;
  for (size_t i = 0; i < std::min(alarm.policies.size(), limits::kAlarmPoliciesShown); ++i)
    view.policies.push_back({alarm.policies[i]->id, alarm.policies[i]->fields.name});
  view.policy_count = alarm.policies.size();
  return view;
}

Step list_alarms(SdwanService& node, Call& call, Now now) {
  Problem problem;
  const std::optional<PageWanted> page = page_wanted(call.request, problem);
  if (!page) return problem;
  const sdwan::Alarms alarms = current_alarms(node, now);
  contract::AlarmList list{.total = alarms.all.size(), .sites_in_maintenance = alarms.sites_in_maintenance};
  for (size_t i = 0; i < std::min(alarms.all.size(), page->limit); ++i)
    list.items.push_back(alarm_view(alarms.all[i]));
  return respond_with(list);
}

const Operation kAlarmOperations[] = {
    {.route = contract::kListAlarms,
     .id = "alarms",
     .summary = "What is wrong with sites, lines and policies, grouped by cause",
     .description = "From this node's own state, also without a leader. The most serious alarm comes first.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kLimit},
     .results = {{200, "The alarms."}},
     .handler = list_alarms},
};

}  // namespace

std::vector<findings::Finding> alarm_findings(const SdwanService& node, Now now) {
  const std::vector<sdwan::Alarm> alarms = current_alarms(node, now).all;
  std::vector<findings::Finding> found;
  const auto has_result = [](const auto& path) { return path.second.has_value(); };
  if (node.settings.values().probe_interval == Duration{0} &&
      std::ranges::any_of(node.state.tables().paths(), has_result)) {
    found.push_back({findings::Severity::kOk, "probes_off", "",
                     "probe_interval is 0, so sites and paths show their last results, however old those are",
                     "give it a time such as 1s to measure them again", "", false, "warning"});
  }
  for (const sdwan::Alarm& alarm : alarms) {
    findings::Finding& one = found.emplace_back();
    one.alarm = alarm.severity();
    if (found.size() > limits::kAlarmFindingsMax) {
      one.code = "more_alarms";
      one.text =
          "alarms that are not listed here: " + std::to_string(alarms.size() - limits::kAlarmFindingsMax);
      one.remedy = "`patronusctl alarm list` shows them";
      break;
    }
    one.code = alarm.code;
    one.text = alarm.text;
    one.remedy = alarm.remedy;
  }
  return found;
}

const std::string& network_metrics(SdwanService& node, Now now) {
  auto& [text, until] = node.network_metrics;
  if (now.mono < until) return text;
  until = now.mono + std::chrono::seconds(1);
  text =
      render_network_metrics(node.state.tables(), current_alarms(node, now), node.cluster_stamp(now).wall_ms);
  return text;
}

std::span<const Operation> alarm_operations() { return kAlarmOperations; }

}  // namespace patronus::api
