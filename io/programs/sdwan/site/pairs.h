// Follows the pairs of a site's plan: probes their paths, hands the paths in use to the router, and judges
// whether traffic passes.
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
#include "io/services/sdwan/probes/probe.h"

namespace patronus::ctl::agent {

class Pairs {
 public:
  // `before` is the state of the last process.
  Pairs(uv_loop_t* loop, const Enrolment& self, const contract::PlanCopy& plan, Lines& lines,
        Carriers& carriers, const RunState& before);

  // Call it after each change of the plan.
  void follow(const contract::PlanCopy::Difference& difference);
  // Call it every second: names, the machine and the peers may have changed.
  void review();
  void on_peer_answer(const probe::Head& head, std::string_view datagram);

  // pair_findings.cpp, like the next two. It may be empty.
  [[nodiscard]] contract::RouteReport next_report(Instant now);
  // Sets what concerns the pairs.
  void describe(RunState& state) const;
  [[nodiscard]] std::vector<std::string> problems() const;
  [[nodiscard]] bool answers_inside() const { return probes_.answers_inside(); }

 private:
  using PairId = contract::PlanCopy::PairId;
  struct Entry {
    contract::PlannedPair planned;
    std::string key;   // planned.peer_key as bytes
    std::string path;  // the id of the path that the router has; may be empty
    size_t ways_inside = 0;
    // Until then probes outside count too, since a firewall may refuse those inside.
    bool has_answered_inside = false;
    bool has_answered = false;
    bool is_silent = false;  // until the path in use answers steadily
    Instant taken_at = {};
    std::array<std::optional<Instant>, 2> confirmed = {};  // the last answers inside, over `path`
    Instant within_limits_at = {};
    size_t paths_up = 0;            // as the cluster believes
    Instant recovering_until = {};  // a path has come up, so idle ones may have too
    routing::Trouble trouble = routing::Trouble::kNone;

    [[nodiscard]] PairId id() const { return {planned.policy, planned.peer}; }
    [[nodiscard]] std::string name() const { return planned.policy + " " + planned.peer; }
  };

  void follow_all();
  // Returns false if more than its paths' order, selection and verdicts has changed.
  bool follow_one(const contract::PlannedPair& planned);
  // Without a usable path it is a blocked one, if there is any, so that no traffic follows another route.
  [[nodiscard]] std::optional<size_t> path_in_use(size_t index) const;
  void route_all();
  WatchedPair watched(const Entry& entry) const;
  // Notes and logs the path that liveness_ has for this pair. Returns whether it is another one.
  bool take_path(size_t index, std::string_view why);
  void take_switches();
  void send_probes();
  void send_probe(Liveness::Place position, Instant now);
  void take_progress();

  // pair_findings.cpp
  void survey(size_t index, Instant now);
  [[nodiscard]] std::optional<Scan::Watch> watch_of(size_t index, const contract::PlannedPath& path,
                                                    Instant now) const;
  // Returns whether its trouble has changed.
  [[nodiscard]] bool judge(size_t index, Instant now);
  [[nodiscard]] Proof proof_of(size_t index, Instant now);
  [[nodiscard]] Proof proof_by_probes(size_t index, Instant now) const;

  const Enrolment& self_;
  const contract::PlanCopy& plan_;
  Lines& lines_;
  Carriers& carriers_;
  bool has_begun_ = false;
  bool has_priorities_ = false;  // so that a pair's trouble may move networks to another
  size_t path_count_ = 0;
  std::vector<Entry> entries_;  // as in liveness_
  std::map<PairId, size_t> positions_;
  std::map<std::string, std::string> detours_;  // the path's id by the pair's name
  std::set<std::string> silent_before_;         // names, from the last process
  std::set<PairId> fallen_silent_;              // whose paths the cluster may believe to be up
  std::string socket_problem_;
  Liveness liveness_;
  Scan scan_;
  PeerProbes probes_;
  RouteReports reports_;
  Timer next_probes_;
  Bell progress_;
  routing::Router router_;
};

}  // namespace patronus::ctl::agent
