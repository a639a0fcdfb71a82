// Follows the pairs of a site's plan: probes their paths, and hands the paths in use to the router.
#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "io/contract/sdwan/plan_copy.h"
#include "io/programs/agents/routing/router.h"
#include "io/programs/agents/site/directory.h"
#include "io/programs/agents/site/events.h"
#include "io/programs/agents/site/lines.h"
#include "io/programs/agents/site/liveness.h"
#include "io/programs/agents/site/resolver.h"
#include "io/programs/agents/site/route_reports.h"
#include "io/protocols/auth/hmac.h"
#include "io/services/sdwan/probes/probe.h"

namespace patronus::ctl::agent {

class Pairs {
 public:
  // `detours` are those of the last process.
  Pairs(uv_loop_t* loop, const Enrolment& self, const contract::PlanCopy& plan, const Lines& lines,
        Resolver& resolver, const std::vector<Detour>& detours);

  // Call it after each change of the plan.
  void follow(const contract::PlanCopy::Difference& difference);
  // Tells the router when the name of a peer's line or of the cluster has another address.
  void follow_names();
  void on_peer_answer(const probe::Head& head, std::string_view datagram);

  [[nodiscard]] std::vector<Detour> detours() const;
  [[nodiscard]] RouteReports& reports() { return reports_; }

 private:
  using PairId = contract::PlanCopy::PairId;
  struct Entry {
    contract::PlannedPair planned;
    std::string key;   // planned.peer_key as bytes
    std::string path;  // the id of the path that the router has; may be empty
  };

  void follow_all();
  // Returns false if more than its paths' order and selection has changed.
  bool follow_one(const contract::PlannedPair& planned);
  void route_all();
  WatchedPair watched(const contract::PlannedPair& planned) const;
  routing::PathInUse in_use(const contract::PlannedPath& path);
  // Notes and logs the path that liveness_ has for this pair. Returns whether it is another one.
  bool take_path(size_t index, std::string_view why);
  void take_switches();
  void send_probes();
  void take_progress();

  const Enrolment& self_;
  const contract::PlanCopy& plan_;
  const Lines& lines_;
  Resolver& resolver_;
  bool has_begun_ = false;
  std::vector<Entry> entries_;  // as in liveness_
  std::map<PairId, size_t> positions_;
  std::map<std::string, std::string> detours_;  // the path's id by the pair's key
  std::map<std::string, std::string>
      named_ips_;  // of the cluster and the peers' lines, as the router has them
  Liveness liveness_;
  auth::HmacSha256 hmac_;
  probe::Nonce nonce_{};  // of all probes of this process
  RouteReports reports_;
  Timer next_probes_;
  Bell progress_;
  routing::Router router_;
};

}  // namespace patronus::ctl::agent
