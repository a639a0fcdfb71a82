// The routes that show the activity of applications: requests, errors, clients and slow commands.
#include "io/contract/applications/activity.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/number_text.h"
#include "io/base/json/printable_key.h"
#include "io/node/activity/limits.h"
#include "io/node/activity/report.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/view.h"
#include "io/services/applications/catalogue.h"

namespace patronus::api {
namespace {

using activity::Gathered;
using activity::Period;
using activity::Topic;

// Rounds to three decimal places.
double in_thousandths(double value) { return std::round(value * 1e3) / 1e3; }
double ms_of(uint64_t ns) { return in_thousandths(static_cast<double>(ns) / 1e6); }

void name_nodes(contract::Gathered& body, const Gathered& all) {
  for (const auto& [node, report] : all.reports) body.nodes.push_back(node);
  body.missing_nodes = all.missing;
}

Duration recent_time(const Gathered& all) {
  return all.in_period + static_cast<int64_t>(limits::kRecentPeriods - 1) * limits::kActivityPeriod;
}

// `all_work` is the work of all applications together during `time`.
void fill_activity_stats(contract::ActivityFigures& body, const Period& period, uint64_t all_work,
                         Duration time) {
  const auto quantile = [&](double part) {
    const std::optional<double> ms = period.quantile_ms(part);
    return ms ? std::optional(in_thousandths(*ms)) : std::nullopt;
  };
  // A period that has just begun would show a few requests as a peak.
  const double seconds = std::max(static_cast<double>(time.count()) / 1e9, 1.0);
  const double part = static_cast<double>(period.work) / static_cast<double>(std::max<uint64_t>(all_work, 1));
  body = {.requests = period.requests,
          .requests_per_second = in_thousandths(static_cast<double>(period.requests) / seconds),
          .errors = period.errors,
          .latency_p50_ms = quantile(0.5),
          .latency_p99_ms = quantile(0.99),
          .latency_max_ms = quantile(1),
          .work_percent = in_thousandths(100 * std::min(part, 1.0)),
          .hits = period.hits,
          .misses = period.misses,
          .evictions = period.evictions,
          .slow = period.slow,
          .largest_bytes = period.largest_bytes,
          .connections = period.connections};
}

bool may_read(const View& node, const Caller& caller, std::string_view ns) {
  return node.gateway.authorize(caller, Action::kRead, ns) == Permission::kGiven;
}

contract::ActivitySummary summary_body(const View& node, const Caller& caller, const Gathered& all) {
  std::map<std::string_view, Period> by_name;
  uint64_t all_work = 0;
  for (const auto& [id, report] : all.reports) {
    node.state.meter().add(report.summary.size() * limits::kRedisChangeWork);
    for (const activity::SummaryRow& row : report.summary) {
      all_work += row.recent.work;
      if (may_see_application(node.state, caller, row.name)) by_name[row.name].join(row.recent);
    }
  }
  contract::ActivitySummary body;
  name_nodes(body, all);
  body.window_seconds = static_cast<uint64_t>(in_ms(recent_time(all)) / 1'000);
  for (const auto& [name, recent] : by_name) {
    contract::ActivityRow& row = body.items.emplace_back();
    row.name = name;
    fill_activity_stats(row, recent, all_work, recent_time(all));
  }
  std::ranges::stable_sort(body.items, std::greater<>(), &contract::ActivityRow::work_percent);
  return body;
}

void add_periods(contract::ApplicationActivity& body, const Gathered& all, int64_t now_ms) {
  std::vector<Period> periods(limits::kActivityPeriods);
  std::vector<uint64_t> all_work(limits::kActivityPeriods);
  for (const auto& [id, report] : all.reports) {
    for (size_t age = 0; age < report.periods.size(); ++age) periods[age].join(report.periods[age]);
    for (size_t age = 0; age < report.all_work.size(); ++age) all_work[age] += report.all_work[age];
  }
  const int64_t length_ms = in_ms(limits::kActivityPeriod);
  // Rounded, so that the next response has the same times.
  const int64_t present_began_ms = (now_ms - in_ms(all.in_period) + length_ms / 2) / length_ms * length_ms;
  Period recent;
  uint64_t recent_work = 0;
  for (size_t age = periods.size(); age-- > 0;) {
    contract::ActivityBucket& bucket = body.buckets.emplace_back();
    bucket.time = {present_began_ms - static_cast<int64_t>(age) * length_ms};
    fill_activity_stats(bucket, periods[age], all_work[age],
                        age == 0 ? all.in_period : limits::kActivityPeriod);
    if (age >= limits::kRecentPeriods) continue;
    recent.append(periods[age]);
    recent_work += all_work[age];
  }
  body.bucket_seconds = limits::kActivityPeriod.count();
  body.window_seconds = static_cast<uint64_t>(in_ms(recent_time(all)) / 1'000);
  fill_activity_stats(body.recent, recent, recent_work, recent_time(all));
}

void add_busiest_keys(contract::ApplicationActivity& body, const View& node, const Caller& caller,
                      const Gathered& all) {
  std::map<std::pair<std::string_view, std::string_view>, uint64_t> by_name;
  for (const auto& [id, report] : all.reports) {
    for (const activity::KeyCount& key : report.keys) by_name[{key.ns, key.key}] += key.requests;
  }
  for (const auto& [name, requests] : by_name) {
    if (may_read(node, caller, name.first)) {
      body.busiest_keys.push_back({std::string(name.first), printable_key(name.second), requests});
    } else {
      body.keys_hidden = true;
    }
  }
  std::ranges::stable_sort(body.busiest_keys, std::greater<>(), &contract::BusyKey::requests);
  body.busiest_keys.resize(std::min(body.busiest_keys.size(), limits::kBusyKeysShown));
}

contract::ApplicationActivity activity_body(const View& node, const Caller& caller, const std::string& name,
                                            const Gathered& all, Now now) {
  node.state.meter().add(all.reports.size() * limits::kActivityPeriods * limits::kRedisChangeWork);
  contract::ApplicationActivity body;
  name_nodes(body, all);
  body.name = name;
  add_periods(body, all, now.wall.unix_ms);
  activity::Times times;
  for (const auto& [id, report] : all.reports) times.add(report.recent_times);
  body.latency = times.means();
  for (const activity::CommandCount& count : all.commands()) {
    body.commands.push_back({std::string(protocol_name(count.protocol)), count.command, count.calls,
                             count.errors, ms_of(count.latency_ns)});
  }
  std::ranges::stable_sort(body.commands, std::greater<>(), &contract::CommandActivity::calls);
  add_busiest_keys(body, node, caller, all);
  return body;
}

contract::ApplicationClients clients_body(const View& node, const Gathered& all, size_t limit) {
  contract::ApplicationClients body;
  name_nodes(body, all);
  std::map<std::string_view, uint64_t> by_host;
  std::vector<std::pair<const NodeId*, const activity::ClientRow*>> rows;
  for (const auto& [id, report] : all.reports) {
    body.total += report.connections;
    for (const activity::SourceCount& source : report.sources) by_host[source.host] += source.connections;
    for (const activity::ClientRow& row : report.clients) rows.emplace_back(&id, &row);
  }
  node.state.meter().add(rows.size() * limits::kRedisFindWork);
  for (const auto& [host, connections] : by_host) body.sources.push_back({std::string(host), connections});
  std::ranges::stable_sort(body.sources, std::greater<>(), &contract::ClientSource::connections);
  body.sources.resize(std::min(body.sources.size(), limits::kShownSources));
  std::ranges::stable_sort(rows, std::greater<>(), [](const auto& client) { return client.second->age_ms; });
  for (const auto& [id, row] : std::span(rows).first(std::min(rows.size(), limit))) {
    body.items.push_back({row->id, *id, std::string(protocol_name(row->protocol)), row->address, row->name,
                          row->library, row->age_ms / 1'000, row->idle_ms / 1'000, row->last_command,
                          row->requests});
  }
  return body;
}

contract::SlowCommands slow_body(const View& node, const Caller& caller, const Gathered& all) {
  contract::SlowCommands body;
  name_nodes(body, all);
  for (const auto& [id, entry] : all.slow()) {
    contract::SlowCommand& command = body.items.emplace_back(
        contract::SlowCommand{.time = {entry->wall_ms},
                              .node = *id,
                              .protocol = std::string(protocol_name(entry->protocol)),
                              .command = entry->command,
                              .ns = entry->ns,
                              .duration_ms = ms_of(entry->latency_ns),
                              .work_ms = ms_of(entry->work * 1'000 / kWorkPerMicrosecond),
                              .bytes = entry->bytes,
                              .address = entry->address,
                              .client_name = entry->client_name});
    if (!may_read(node, caller, entry->ns)) continue;
    command.arguments.emplace();
    for (const std::string& argument : entry->arguments)
      command.arguments->push_back(printable_key(argument));
  }
  return body;
}

// Viewing clients, errors and slow commands requires the viewer role or higher, or read access to the
// application's keys.
bool may_see_details(const View& node, const Caller& caller, const std::string& name) {
  const bool is_viewer = !caller.is_program() && includes(caller.role, UserRole::kViewer);
  return may_see_application(node.state, caller, name) && (is_viewer || may_read(node, caller, name));
}

contract::RecentErrors errors_body(const View& node, const Caller& caller, const Gathered& all) {
  contract::RecentErrors body;
  name_nodes(body, all);
  for (const auto& [id, report] : all.reports)
    node.state.meter().add(report.errors.size() * limits::kRedisChangeWork);
  for (const activity::ErrorRow& row : all.errors()) {
    // A confined token has asked only about itself, and its row may have a label in place of a name.
    if (!caller.is_confined && !may_see_details(node, caller, row.application)) continue;
    body.items.push_back({row.application,
                          std::string(protocol_name(row.protocol)),
                          row.command,
                          row.code,
                          row.reason,
                          row.host,
                          row.sender == activity::Sender::kStranger,
                          row.count,
                          {row.wall_ms}});
  }
  return body;
}

std::optional<Problem> check_details(const View& node, const Caller& caller, const std::string& name) {
  if (!may_see_details(node, caller, name)) {
    return Problem::forbidden("forbidden",
                              "viewing an application's clients and commands requires the viewer role or "
                              "read access to its namespace");
  }
  return find_application(node.state, name) ? std::nullopt : std::optional(no_such_application(name));
}

Step get_activity(View& node, Call& call, Now) {
  return AskNodes{{Topic::kSummary}, [&node, caller = *call.caller](const Gathered& all, Now) -> Step {
                    return respond_with(summary_body(node, caller, all));
                  }};
}

Step get_recent_errors(View& node, Call& call, Now) {
  const std::string* name = call.request.param("application");
  if (auto problem = name == nullptr ? std::nullopt : check_details(node, *call.caller, *name))
    return *std::move(problem);
  const std::string_view own = call.caller->is_confined ? node.gateway.application_of(call.caller->user) : "";
  return AskNodes{{Topic::kErrors, name != nullptr ? *name : std::string(own)},
                  [&node, caller = *call.caller](const Gathered& all, Now) -> Step {
                    return respond_with(errors_body(node, caller, all));
                  }};
}

Step get_application_activity(View& node, Call& call, Now) {
  const std::string& name = call.request.path_param("name");
  if (auto problem = check_visible(node.state, *call.caller, name)) return *std::move(problem);
  return AskNodes{{Topic::kHistory, name},
                  [&node, caller = *call.caller, name](const Gathered& all, Now now) -> Step {
                    return respond_with(activity_body(node, caller, name, all, now));
                  }};
}

Step get_application_clients(View& node, Call& call, Now) {
  const std::string& name = call.request.path_param("name");
  if (auto problem = check_details(node, *call.caller, name)) return *std::move(problem);
  const std::string* limit_text = call.request.param("limit");
  const int64_t limit =
      limit_text == nullptr ? int64_t{limits::kShownClientsDefault} : exact_number(*limit_text).value_or(0);
  if (limit < 1 || std::cmp_greater(limit, limits::kShownClientsMax)) {
    return Problem::bad_request(
        "bad_parameter", "limit must be a number from 1 to " + std::to_string(limits::kShownClientsMax));
  }
  return AskNodes{{Topic::kClients, name, static_cast<uint32_t>(limit)},
                  [&node, limit](const Gathered& all, Now) -> Step {
                    return respond_with(clients_body(node, all, static_cast<size_t>(limit)));
                  }};
}

Step get_slow_commands(View& node, Call& call, Now) {
  const std::string& name = call.request.path_param("name");
  if (auto problem = check_details(node, *call.caller, name)) return *std::move(problem);
  return AskNodes{{Topic::kSlow, name}, [&node, caller = *call.caller](const Gathered& all, Now) -> Step {
                    return respond_with(slow_body(node, caller, all));
                  }};
}

const Operation kActivityOperations[] = {
    {.route = contract::kGetActivity,
     .id = "activity",
     .summary = "Get each application's activity in the last minute, across all nodes",
     .description = "Tokens without an application are listed by name with the prefix `token:`. A "
                    "namespace-scoped token sees only the row for its own application.",
     .need = Need::kViewer,
     .programs = Programs::kAll,
     .results = {{200, "The active applications."}},
     .handler = get_activity},
    {.route = contract::kGetRecentErrors,
     .id = "recentErrors",
     .summary = "List the recent errors and refused logins of applications, across all nodes",
     .description = "A token sees only the applications whose namespace it may read.",
     .need = Need::kViewer,
     .programs = Programs::kAll,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kErrorReports,
     .query = {{"application", kText, "List only this application's errors."}},
     .results = {{200, "The errors."}},
     .errors = {403, 404},
     .handler = get_recent_errors},
    {.route = contract::kGetApplicationActivity,
     .id = "applicationActivity",
     .summary = "Get an application's requests over time and by command, and its busiest keys",
     .need = Need::kViewer,
     .programs = Programs::kAll,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The application's activity."}},
     .errors = {404},
     .handler = get_application_activity},
    {.route = contract::kGetApplicationClients,
     .id = "applicationClients",
     .summary = "List an application's connections across all nodes",
     .description = "Requires a user with the viewer role, or read access to the application's namespace.",
     .need = Need::kMember,
     .programs = Programs::kAll,
     .freshness = Freshness::kCaughtUp,
     .query = {{"limit", integer(1, limits::kShownClientsMax, limits::kShownClientsDefault),
                "The maximum number of items."}},
     .results = {{200, "The application's clients."}},
     .errors = {403, 404},
     .handler = get_application_clients},
    {.route = contract::kGetSlowCommands,
     .id = "slowCommands",
     .summary = "List an application's recent requests that reached 10 ms of CPU time or 256 KiB",
     .description = "Requires a user with the viewer role, or read access to the application's namespace.",
     .need = Need::kMember,
     .programs = Programs::kAll,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The slow requests."}},
     .errors = {403, 404},
     .handler = get_slow_commands},
};

}  // namespace

std::span<const Operation> activity_operations() { return kActivityOperations; }

}  // namespace patronus::api
