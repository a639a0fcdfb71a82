// Manages the pairs in a site's plan: probes their paths, passes the paths in use to the router, and checks
// whether traffic passes. routing/wanted.h defines pair and path, and peer_probes.h defines inside and
// outside probes.
#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/contract/sdwan/plan_copy.h"
#include "io/programs/sdwan/routing/router.h"
#include "io/programs/sdwan/site/carriers.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/programs/sdwan/site/events.h"
#include "io/programs/sdwan/site/lines.h"
#include "io/programs/sdwan/site/liveness.h"
#include "io/programs/sdwan/site/peer_probes.h"
#include "io/programs/sdwan/site/route_reports.h"
#include "io/programs/sdwan/site/survey.h"
#include "io/programs/uv/loop.h"
#include "io/services/sdwan/probes/probe.h"

namespace patronus::ctl::agent {

class Pairs {
 public:
  // `before` is the state that the agent's previous process has stored.
  Pairs(uv_loop_t* loop, const Enrolment& self, const contract::PlanCopy& plan, Lines& lines,
        Carriers& carriers, const RunState& before);

  // Call it after each change of the plan.
  void follow(const contract::PlanCopy::Difference& difference);
  // Call it every second: names, the machine and the peers may have changed.
  void review();
  void on_peer_answer(const probe::Head& head, std::string_view datagram);

  // Returns the next report for the cluster, which may be empty. Defined in pair_findings.cpp, like the next
  // two.
  [[nodiscard]] contract::RouteReport next_report(Instant now);
  // Fills in the pairs, detours and tunnels of `state`.
  void describe(RunState& state) const;
  [[nodiscard]] std::vector<std::string> problems() const;
  [[nodiscard]] bool answers_inside() const { return probes_.answers_inside(); }

 private:
  using PairId = contract::PlanCopy::PairId;
  struct Entry {
    contract::PlannedPair planned;
    std::string key;   // planned.peer_key as bytes
    std::string path;  // the id of the path that the router has; may be empty
    size_t inside_targets = 0;
    // Until an inside probe is answered, outside probes count too, since a firewall may drop inside probes.
    bool has_answered_inside = false;
    bool has_answered = false;
    bool is_silent = false;  // no path answers; reset once the path in use answers steadily
    Instant taken_at = {};
    // When each inside target last answered over `path`.
    std::array<std::optional<Instant>, 2> confirmed = {};
    Instant within_limits_at = {};
    size_t paths_up = 0;  // the number of paths that are up according to the cluster
    // Idle paths are probed quickly until then, as they may have recovered too.
    Instant recovering_until = {};
    routing::Trouble trouble = routing::Trouble::kNone;

    [[nodiscard]] PairId id() const { return {planned.policy, planned.peer}; }
    [[nodiscard]] std::string name() const { return planned.policy + " " + planned.peer; }
  };

  void follow_all();
  // Updates one pair in place. Returns false, and changes nothing, if more than the order, selection or
  // statuses of its paths has changed.
  bool follow_one(const contract::PlannedPair& planned);
  // Returns the position of the path to route over. If no path is usable, returns a blocked path if there is
  // one, so that traffic can't leak over another route.
  [[nodiscard]] std::optional<size_t> path_in_use(size_t index) const;
  void route_all();
  WatchedPair watched(const Entry& entry) const;
  // Records the pair's path in use, and logs it unless `why` is empty. Returns true if the path has changed.
  bool take_path(size_t index, std::string_view why);
  void take_switches();
  void send_probes();
  void send_probe(Liveness::Place position, Instant now);
  void take_progress();

  // These are defined in pair_findings.cpp.
  void schedule_probes(size_t index, Instant now);
  [[nodiscard]] std::optional<Scan::Watch> watch_of(size_t index, const contract::PlannedPath& path,
                                                    Instant now) const;
  // Reevaluates the pair's probe results. Returns true if Entry::trouble has changed.
  [[nodiscard]] bool update_health(size_t index, Instant now);
  [[nodiscard]] Proof proof_of(size_t index, Instant now);
  [[nodiscard]] Proof proof_by_probes(size_t index, Instant now) const;

  const Enrolment& self_;
  const contract::PlanCopy& plan_;
  Lines& lines_;
  Carriers& carriers_;
  bool has_begun_ = false;
  bool has_priorities_ = false;  // the priorities differ, so a failing pair may lose its networks to another
  size_t path_count_ = 0;
  std::vector<Entry> entries_;  // in the same order as the pairs of liveness_
  std::map<PairId, size_t> positions_;
  // The path in use by pair name, where it isn't the selected path.
  std::map<std::string, std::string> detours_;
  std::set<std::string> silent_before_;  // the names of the pairs that were silent in the previous process
  std::set<PairId> fallen_silent_;       // the silent pairs whose paths must still be reported as down
  std::string socket_problem_;
  Liveness liveness_;
  Scan scan_;
  PeerProbes probes_;
  RouteReports reports_;
  uv::Timer next_probes_;
  Bell progress_;
  routing::Router router_;
};

}  // namespace patronus::ctl::agent
