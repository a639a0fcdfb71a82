// The state that the HTTP handlers for sites, paths and policies share.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/sdwan/alarms.h"
#include "io/contract/sdwan/summary.h"
#include "io/services/bundling/service.h"
#include "io/services/sdwan/agent_reports.h"
#include "io/services/sdwan/path_recorder.h"
#include "io/services/sdwan/probes/figures.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/overlaps.h"
#include "io/services/sdwan/probes/samples.h"
#include "io/services/sdwan/site_plans.h"
#include "io/services/sdwan/unencrypted_pairs.h"

namespace patronus::api {

// Caches a result that needs a scan of many rows and that every open dashboard page requests. The TTL grows
// with the number of rows; with few rows, the result is computed for each request.
template <typename Value>
class Overview {
 public:
  [[nodiscard]] static Duration ttl(size_t rows) {
    return std::chrono::seconds(rows / limits::kOverviewRowsPerSecond);
  }
  template <typename Make>
  const Value& get(Instant now, size_t rows, const Make& make) {
    if (now < until_ && ttl(rows) > Duration{0}) return value_;
    value_ = make();
    until_ = now + ttl(rows);
    return value_;
  }

 private:
  Value value_ = {};
  Instant until_;
};

struct SdwanService final : BundledService {
  using BundledService::BundledService;

  void feed(LongPolls& polls, Now now) override;  // site_agent.cpp
  [[nodiscard]] Instant deadline() const override { return agent_reports.deadline(); }
  [[nodiscard]] size_t rows() const override {
    return state.tables().sites().size() + state.tables().paths().size();
  }
  // alarms.cpp
  [[nodiscard]] std::vector<findings::Finding> alarm_findings(Now now) const override;
  [[nodiscard]] events::Scan scan_alarms(const events::SubjectIds& subjects, Now now) const override;
  [[nodiscard]] std::unique_ptr<events::AlarmContext> alarm_context(Now now) const override;
  [[nodiscard]] std::string metrics_text(Now now) override;
  [[nodiscard]] std::vector<std::string> unencrypted_traffic(size_t count_max) const override {
    return sdwan::unencrypted_pairs(state, count_max);
  }
  void for_each_agent(const AgentVisitor& visit) const override {
    gateway.meter().add(state.tables().sites().size() * limits::kCopiedRowWork);
    for (const auto& [id, site] : state.tables().sites()) {
      if (state.tables().agents().active(id) != nullptr) visit(id, "site " + site.fields.name);
    }
  }
  void add_to_report(contract::NodeReport& report) const override {
    report.probes_cut_off = probes && probes->is_cut_off;
  }
  void add_history(WallTime now, std::vector<history::Record>& records) override {
    if (samples != nullptr) path_recorder.add(now, state.tables(), *samples, records);
  }
  // streams.cpp
  void add_samples(WallTime now, std::vector<std::string>& messages) override;
  void add_status_events(int64_t since_ms, std::vector<ClusterEvent>& found) override;

  const sdwan::Samples* samples = nullptr;  // null if this node doesn't probe
  std::optional<sdwan::Figures> probes;     // also empty if this node doesn't probe
  sdwan::PathRecorder path_recorder;
  PathKey next_sampled_path;  // with more than limits::kSampledPathsMax, the paths take turns
  // The last streamed status of each site and path, with the time of its last change. The time reveals a
  // status that has changed and changed back.
  std::map<std::string, std::pair<std::string_view, int64_t>> site_statuses;
  std::map<PathKey, std::pair<PathStatus, int64_t>> path_statuses;
  std::pair<std::string, Instant> network_metrics = {};  // the cached text and its expiry
  SitePlans plans = {};
  AgentReports agent_reports = {};
  Overview<contract::NetworkSummary> summary = {};
  // Cached counts for policies with many pairs, by id and mod_revision.
  std::map<std::pair<std::string, Index>, Overview<contract::PairCounts>> pair_counts = {};
  mutable Overview<contract::AlarmList> alarms = {};
  mutable std::pair<std::optional<uint64_t>, std::vector<sdwan::Overlap>> overlaps =
      {};  // the cached overlaps, with the Tables::version() that they were computed for
};

[[nodiscard]] std::span<const Resource> sdwan_resources();

}  // namespace patronus::api
