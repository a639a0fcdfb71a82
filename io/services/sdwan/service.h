// What the handlers of sites, paths and policies use and keep.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/sdwan/alarms.h"
#include "io/contract/sdwan/summary.h"
#include "io/node/operations/view.h"
#include "io/services/sdwan/agent_reports.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/overlaps.h"
#include "io/services/sdwan/probes/samples.h"
#include "io/services/sdwan/site_plans.h"

namespace patronus::api {

// A result that takes a pass over many rows, and that each open page asks for. If there are few rows, it is
// made anew for each request.
template <typename Value>
class Overview {
 public:
  [[nodiscard]] static Duration life(size_t rows) {
    return std::chrono::seconds(rows / limits::kOverviewRowsPerSecond);
  }
  template <typename Make>
  const Value& get(Instant now, size_t rows, const Make& make) {
    if (now < until_ && life(rows) > Duration{0}) return value_;
    value_ = make();
    until_ = now + life(rows);
    return value_;
  }

 private:
  Value value_ = {};
  Instant until_;
};

[[nodiscard]] inline size_t network_rows(const Tables& tables) {
  return tables.sites().size() + tables.paths().size();
}

struct SdwanService : View {
  std::function<bool(const NodeId&, Now)> is_cut_off;    // that node reports that its probes reach nothing
  const sdwan::Samples* samples = nullptr;               // null if this node doesn't probe
  std::pair<std::string, Instant> network_metrics = {};  // and until when they are served
  SitePlans plans = {};
  AgentReports agent_reports = {};
  Overview<contract::NetworkSummary> summary = {};
  // Of policies with many pairs, by id and mod_revision.
  std::map<std::pair<std::string, Index>, Overview<contract::PairCounts>> pair_counts = {};
  mutable Overview<contract::AlarmList> alarms = {};
  mutable std::pair<std::optional<uint64_t>, std::vector<sdwan::Overlap>> overlaps =
      {};  // and Tables::version()
};

}  // namespace patronus::api
