// A target of probes: a site's endpoint, or the path between two endpoints; with all results of its probes.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "core/base/limits.h"
#include "core/state/tables/tables.h"
#include "io/services/sdwan/probes/judgement.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/samples.h"
#include "io/services/sdwan/probes/score.h"
#include "io/services/sdwan/probes/window.h"

namespace patronus::sdwan {

// A site's key, shared by all targets that need it.
struct SiteKey {
  uint32_t generation = 0;
  std::string bytes;
};

struct Target {
  bool is_path = false;
  EndpointKey place;                       // where its probes are sent
  PathKey path;                            // for paths only, like the following members
  std::shared_ptr<const SiteKey> key;      // of the place's site
  std::shared_ptr<const SiteKey> far_key;  // of the site where the path ends
  PathBounds bounds;
  PathJudgement path_judged;
  size_t unheard = 0;  // probes in a row without any answer from the first site's responder

  Reachability judged;  // for endpoints only
  int64_t seen_wall_ms = 0;
  ProbeWindow window;
  std::deque<Sample> samples;  // the oldest first
  Instant sampled;

  const Reachability& reachability() const { return is_path ? path_judged.reachability() : judged; }
  // With few results the values are mostly chance: after a node has started to probe, or after a line has
  // come back.
  bool is_settled() const { return window.was_full() && window.size() >= limits::kFirstVerdictProbes; }
  PathFigures figures() const {
    PathFigures now{window.smoothed_us(), window.jitter_us(), window.loss_ppm(), 0};
    if (window.size() > 0) now.score = line_score(now.latency_us, now.jitter_us, now.loss_ppm);
    return now;
  }

  // Stores the current values as a sample: at most one per `spacing`, and at most `kept` in total.
  void sample(Now now, Duration spacing, size_t kept) {
    // Without any answer, a line may just not have been measured yet, as after a start of this node. It has
    // failed once it could have been judged.
    if (window.answers() == 0 && window.size() < limits::kProbesJudged) return;
    // Probes don't arrive exactly on time, so accept a sample that is a little early.
    if (!samples.empty() && now.mono - sampled < spacing - spacing / 8) return;
    const PathFigures figures_now = figures();
    sampled = now.mono;
    samples.push_back({now.wall, figures_now.latency_us, figures_now.jitter_us, figures_now.loss_ppm,
                       figures_now.score, window.answers() > 0});
    while (samples.size() > kept) samples.pop_front();
  }
};

}  // namespace patronus::sdwan
