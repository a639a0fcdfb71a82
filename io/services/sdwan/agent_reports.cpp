#include "io/services/sdwan/agent_reports.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/base/limits.h"

namespace patronus::api {
namespace {

constexpr Duration kAgentChangeDelay = std::chrono::milliseconds(100);
constexpr Duration kAgentHeartbeatDelay = std::chrono::seconds(2);
static_assert(limits::kAgentReportsPerEntryMax <= limits::kVerdictsPerEntryMax);

template <typename Key, typename Report>
std::vector<Report> take_agent_batch(std::map<Key, Report>& waiting, Key& last) {
  std::vector<Report> batch;
  auto at = waiting.upper_bound(last);
  while (!waiting.empty() && batch.size() < limits::kAgentReportsPerEntryMax) {
    if (at == waiting.end()) at = waiting.begin();
    last = at->first;
    batch.push_back(std::move(at->second));
    at = waiting.erase(at);
  }
  return batch;
}

}  // namespace

void AgentReports::add(AgentHeartbeat heartbeat, bool has_changed, Instant now) {
  AgentHeartbeat& slot = heartbeats_[heartbeat.site];
  slot = std::move(heartbeat);
  due_ = std::min(due_, now + (has_changed ? kAgentChangeDelay : kAgentHeartbeatDelay));
}

void AgentReports::add(AgentRoute route, Instant now) {
  AgentRoute& slot = routes_[{route.site, route.policy, route.peer}];
  slot = std::move(route);
  due_ = std::min(due_, now + kAgentChangeDelay);
}

void AgentReports::add(EndpointVerdict line, Instant now) {
  EndpointVerdict& slot = lines_[{line.site, line.address}];
  slot = std::move(line);
  due_ = std::min(due_, now + kAgentChangeDelay);
}

void AgentReports::add(PathVerdict path, Instant now) {
  PathVerdict& slot = paths_[path.key];
  slot = std::move(path);
  due_ = std::min(due_, now + kAgentChangeDelay);
}

void AgentReports::write(Gateway& gateway, Now now) {
  if (deadline() > now.mono) return;
  const auto has_verdicts = [this] { return !lines_.empty() || !paths_.empty(); };
  const auto has_others = [this] { return !heartbeats_.empty() || !routes_.empty(); };
  wrote_verdicts_ = has_verdicts() && (!wrote_verdicts_ || !has_others());
  ClientWrite write;
  if (wrote_verdicts_) {
    VerdictsOp op{take_agent_batch(lines_, last_line_), take_agent_batch(paths_, last_path_)};
    gateway.meter().add((op.endpoints.size() + op.paths.size()) * limits::kCopiedRowWork);
    write.op = TableOp{std::move(op)};
  } else {
    AgentReportsOp op{take_agent_batch(heartbeats_, last_heartbeat_), take_agent_batch(routes_, last_route_)};
    gateway.meter().add((op.heartbeats.size() + op.routes.size()) * limits::kCopiedRowWork);
    write.op = SiteAgentOp{std::move(op)};
  }
  due_ = has_verdicts() || has_others() ? now.mono + kAgentChangeDelay : Instant::never();
  is_writing_ = true;
  gateway.submit({this, {}}, std::move(write), now);
}

}  // namespace patronus::api
