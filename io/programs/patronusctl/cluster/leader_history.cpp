#include "io/programs/patronusctl/cluster/leader_history.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

// An estimate counts from the last entry, and an idle cluster writes none. A node's measurements show when it
// last had a leader.
int64_t narrowed(Cluster& cluster, int64_t end_ms, int64_t estimate_ms) {
  const picojson::value measured = json_of(
      cluster.ask(cluster.diagnostic("/api/v1/metrics/timeseries?points=1000&from=" +
                                     rfc3339(end_ms - estimate_ms - 1'000) + "&to=" + rfc3339(end_ms))));
  for (const picojson::value& sample : array_of(measured, "samples")) {
    const int64_t before_ms = end_ms - parse_time(text_of(sample, "at")).value_or(0);
    const picojson::value& pause = sample.get("max_pause_ms");
    if (pause.is<double>() && pause.get<double>() <= 0) estimate_ms = std::min(estimate_ms, before_ms);
  }
  return estimate_ms;
}

// How long there was no leader before this change.
std::string pause_before(Cluster& cluster, const picojson::value& change) {
  if (text_of(change, "leaderless_ms") == "-") return "-";
  const int64_t ms = std::strtoll(text_of(change, "leaderless_ms").c_str(), nullptr, 10);
  if (is_true(change, "estimated")) {
    const int64_t narrow_ms = narrowed(cluster, parse_time(text_of(change, "time")).value_or(0), ms);
    return "about " + std::to_string((narrow_ms + 999) / 1'000) + " s";
  }
  return ms < 10'000 ? std::to_string(ms) + " ms" : std::to_string(ms / 1'000) + " s";
}

}  // namespace

int show_history(Cluster& cluster) {
  const HttpReply reply = cluster.ask_diagnostic("/api/v1/cluster/history");
  if (reply.status != 200) return explain_diagnostic(cluster, reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value history = json_of(reply);
  Table rows;
  for (const picojson::value& change : array_of(history, "changes")) {
    rows.push_back({text_of(change, "time"), text_of(change, "term"), text_of(change, "leader"),
                    text_of(change, "cause"), pause_before(cluster, change)});
  }
  print_table({"TIME", "TERM", "LEADER", "CAUSE", "NO LEADER BEFORE"}, rows);
  for (const picojson::value& one : array_of(history, "divergences")) {
    print_line(text_of(one, "time") + ": the state of node " + text_of(one, "node") + " differed from " +
               (is_true(one, "majority") ? "the majority's" : "another node's") + " at entry " +
               text_of(one, "index"));
  }
  return kOk;
}

}  // namespace patronus::ctl
