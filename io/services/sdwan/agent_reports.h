// Buffers the reports that agents send to this node, and writes them to the log in batches. A lost batch is
// not retried: the state then still differs from what the agents see, so they report again.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "core/base/time.h"
#include "core/state/sdwan/site_agent_ops.h"
#include "core/state/sdwan/tables.h"
#include "io/node/gateway/gateway.h"

namespace patronus::api {

class AgentReports final : private Gateway::Codec {
 public:
  // `has_changed` is true if the agent's status differs from the stored one or the agent counts as offline.
  // The heartbeat is then written sooner.
  void add(AgentHeartbeat heartbeat, bool has_changed, Instant now);
  void add(AgentRoute route, Instant now);
  void add(EndpointVerdict line, Instant now);
  void add(PathVerdict path, Instant now);
  // Submits a batch if one is due and none is in flight.
  void write(Gateway& gateway, Now now);
  [[nodiscard]] Instant deadline() const { return is_writing_ ? Instant::never() : due_; }

 private:
  using RouteKey = std::tuple<std::string, std::string, std::string>;  // site, policy and peer

  void answered(RequestId /*ticket*/, const Answer& /*answer*/, Now /*now*/) override { is_writing_ = false; }

  std::map<std::string, AgentHeartbeat> heartbeats_;
  std::map<RouteKey, AgentRoute> routes_;
  std::map<EndpointKey, EndpointVerdict> lines_;
  std::map<PathKey, PathVerdict> paths_;
  // The next batch continues after these keys, so that no site can starve the others.
  std::string last_heartbeat_;
  RouteKey last_route_;
  EndpointKey last_line_;
  PathKey last_path_;
  // The last batch had uplinks and paths; they alternate with the other reports.
  bool wrote_verdicts_ = false;
  Instant due_ = Instant::never();
  bool is_writing_ = false;
};

}  // namespace patronus::api
