#include "io/services/sdwan/alarms.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "io/base/json/members.h"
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

const Object kNamedEntity{"", {{"id", kText}, {"name", kText}}};
const Object kAlarm{"Alarm",
                    {{"code", one_of(sdwan::kAlarmCodes)},
                     {"severity", one_of("warning critical")},
                     {"text", kText},
                     {"remedy", kText},
                     {"since", or_null(kTime)},
                     {"site", or_null(object(kNamedEntity)), "Where the cause is."},
                     {"endpoint", or_null(kText), "The address of the line that is down."},
                     {"policies", list_of(kNamedEntity, limits::kAlarmPoliciesShown),
                      "The first of those that have no usable path for this cause."},
                     {"policy_count", kInteger}}};
const Object kAlarms{"",
                     {{"items", list_of(kAlarm)}, {"total", kInteger}, {"sites_in_maintenance", kInteger}}};

void put_named(json::Writer& out, const auto& entity) {
  out.begin_object().field("id", entity.id).field("name", entity.fields.name).end();
}

void put_alarm(json::Writer& out, const sdwan::Alarm& alarm) {
  out.begin_object().field("code", alarm.code).field("severity", alarm.severity());
  out.field("text", alarm.text).field("remedy", alarm.remedy);
  time_or_null(out, "since", alarm.since_wall_ms);
  if (alarm.site == nullptr) {
    out.key("site").null();
  } else {
    put_named(out.key("site"), *alarm.site);
  }
  json::text_or_null(out, "endpoint", alarm.line == nullptr ? std::string() : alarm.line->address);
  out.begin_array("policies");
  for (size_t i = 0; i < std::min(alarm.policies.size(), limits::kAlarmPoliciesShown); ++i)
    put_named(out, *alarm.policies[i]);
  out.end().field("policy_count", alarm.policies.size()).end();
}

Step list_alarms(SdwanService& node, Call& call, Now now) {
  Problem problem;
  const std::optional<PageWanted> page = page_wanted(call.request, problem);
  if (!page) return problem;
  const sdwan::Alarms alarms = current_alarms(node, now);
  std::string body;
  json::Writer out(body);
  out.begin_object().begin_array("items");
  for (size_t i = 0; i < std::min(alarms.all.size(), page->limit); ++i) put_alarm(out, alarms.all[i]);
  out.end().field("total", alarms.all.size());
  out.field("sites_in_maintenance", alarms.sites_in_maintenance).finish();
  return json_response(200, std::move(body));
}

const Operation kAlarmOperations[] = {
    {.path = "/api/v1/alarms",
     .id = "alarms",
     .summary = "What is wrong with sites, lines and policies, grouped by cause",
     .description = "From this node's own state, also without a leader. The most serious alarm comes first.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kLimit},
     .results = {{200, "The alarms.", object(kAlarms)}},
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
