// What agents have told this node, until it is written to the log in batches. A batch that is lost is not
// sent again: the state then still differs from what the agents say, and so they are noted again.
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
  // `is_news`: its status differs from the state's, or it counts as silent.
  void add(AgentHeartbeat heartbeat, bool is_news, Instant now);
  void add(AgentRoute route, Instant now);
  void add(EndpointVerdict line, Instant now);
  void add(PathVerdict path, Instant now);
  // Submits a batch if one is due, and none is under way.
  void write(Gateway& gateway, Now now);
  [[nodiscard]] Instant deadline() const { return is_writing_ ? Instant::never() : due_; }

 private:
  using RouteKey = std::tuple<std::string, std::string, std::string>;  // site, policy and peer

  void answered(RequestId /*ticket*/, const Answer& /*answer*/, Now /*now*/) override { is_writing_ = false; }

  std::map<std::string, AgentHeartbeat> heartbeats_;
  std::map<RouteKey, AgentRoute> routes_;
  std::map<EndpointKey, EndpointVerdict> lines_;
  std::map<PathKey, PathVerdict> paths_;
  // The next batch continues after these, so that no site can keep the others waiting.
  std::string last_heartbeat_;
  RouteKey last_route_;
  EndpointKey last_line_;
  PathKey last_path_;
  bool wrote_verdicts_ = false;  // in the last batch; the two kinds take turns
  Instant due_ = Instant::never();
  bool is_writing_ = false;
};

}  // namespace patronus::api
