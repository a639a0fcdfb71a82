#include "io/programs/patronusctl/commands/cluster/leader_history.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "io/base/time_text.h"
#include "io/contract/cluster/history.h"
#include "io/contract/cluster/timeseries.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

// An estimate counts from the last entry, and an idle cluster writes none. A node's measurements show when it
// last had a leader.
int64_t narrowed(Cluster& cluster, int64_t end_ms, int64_t estimate_ms) {
  auto request = to(contract::kGetTimeseries).query("points", "1000");
  request.query("from", rfc3339(end_ms - estimate_ms - 1'000)).query("to", rfc3339(end_ms));
  const Answer<contract::Timeseries> measured(cluster.ask(cluster.diagnostic(request)));
  for (const contract::NodeSample& sample : measured->samples) {
    if (sample.max_pause_ms && *sample.max_pause_ms <= 0)
      estimate_ms = std::min(estimate_ms, end_ms - sample.at.unix_ms);
  }
  return estimate_ms;
}

// How long there was no leader before this change.
std::string pause_before(Cluster& cluster, const contract::PastLeader& change) {
  if (!change.leaderless_ms) return "-";
  const auto ms = static_cast<int64_t>(*change.leaderless_ms);
  if (change.estimated) {
    const int64_t narrow_ms = narrowed(cluster, change.time.unix_ms, ms);
    return "about " + std::to_string((narrow_ms + 999) / 1'000) + " s";
  }
  return ms < 10'000 ? std::to_string(ms) + " ms" : std::to_string(ms / 1'000) + " s";
}

}  // namespace

int show_history(Cluster& cluster) {
  const auto history = diagnose(cluster, to(contract::kGetClusterHistory));
  return cluster.printer().result(history.body, [&] {
    Table rows;
    for (const contract::PastLeader& change : history->changes) {
      rows.push_back({shown(change.time), shown(change.term), shown(change.leader), shown(change.cause),
                      pause_before(cluster, change)});
    }
    print_table({"TIME", "TERM", "LEADER", "CAUSE", "TIME WITHOUT LEADER"}, rows);
    for (const contract::PastDivergence& one : history->divergences) {
      print_line(shown(one.time) + ": the state of node " + shown(one.node) + " diverged from " +
                 (one.majority ? "the majority" : "that of another node") + " at entry " + shown(one.index));
    }
  });
}

}  // namespace patronus::ctl
