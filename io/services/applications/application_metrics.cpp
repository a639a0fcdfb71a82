#include "io/services/applications/application_metrics.h"

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/metric_type.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "io/services/keys/namespace_survey.h"

namespace patronus::api {
namespace {

using prometheus::MetricType;

class ApplicationFamilies {
 public:
  // `name` gets the prefix "patronus_application_", or "patronus_" if `application` is empty. A name that
  // ends with "_total" is a counter, any other a gauge.
  void add(std::string_view name, const char* help, const std::string& application, auto value) {
    prometheus::ClientMetric& metric = add_series(
        name, help, name.ends_with("_total") ? MetricType::Counter : MetricType::Gauge, application);
    metric.gauge.value = metric.counter.value = static_cast<double>(value);
  }

  void add_latencies(const std::string& application, const activity::Latencies& counts, uint64_t sum_ns) {
    auto& histogram = add_series("request_duration_seconds", "Latency of non-blocking requests",
                                 MetricType::Histogram, application)
                          .histogram;
    histogram.sample_sum = static_cast<double>(sum_ns) / 1e9;
    for (size_t i = 0; i < counts.size(); ++i) {
      histogram.sample_count += counts[i];
      const bool has_bound = i < limits::kLatencyBounds.size();
      histogram.bucket.push_back({histogram.sample_count, has_bound
                                                              ? limits::kLatencyBounds[i]
                                                              : std::numeric_limits<double>::infinity()});
    }
  }

  // One counter for each part of the time.
  void add_times(std::string_view name, const char* help, const std::string& application,
                 const activity::Times& times) {
    for (const auto& [part, ns] :
         {std::pair("waiting", times.waiting_ns), std::pair("disk", times.disk_ns),
          std::pair("replication", times.replication_ns), std::pair("execution", times.execution_ns)}) {
      prometheus::ClientMetric& metric = add_series(name, help, MetricType::Counter, application);
      metric.label.push_back({"part", part});
      metric.counter.value = static_cast<double>(ns) / 1e9;
    }
  }

  [[nodiscard]] std::string text() const { return prometheus::TextSerializer().Serialize(all_); }

 private:
  prometheus::ClientMetric& add_series(std::string_view name, const char* help, MetricType type,
                                       const std::string& application) {
    const auto [at, is_new] = positions_.try_emplace(name, all_.size());
    const std::string_view prefix = application.empty() ? "patronus_" : "patronus_application_";
    if (is_new) all_.push_back({std::string(prefix).append(name), help, type, {}});
    prometheus::ClientMetric& metric = all_[at->second].metric.emplace_back();
    if (!application.empty()) metric.label = {{"application", application}};
    return metric;
  }

  std::vector<prometheus::MetricFamily> all_;
  std::map<std::string_view, size_t> positions_;
};

void add_requests(ApplicationFamilies& out, const activity::Ledger& ledger) {
  const activity::Period all = ledger.since_start();
  const std::string& name = ledger.name;
  out.add("requests_total", "Application requests handled by this node", name, all.requests);
  out.add("errors_total", "Application requests that were rejected or failed", name, all.errors);
  out.add("slow_requests_total", "Application requests that reached 10 ms of CPU time or 256 KiB", name,
          all.slow);
  out.add("work_seconds_total", "Estimated CPU time spent on application requests", name,
          static_cast<double>(all.work) / kWorkPerMicrosecond / 1e6);
  out.add("hits_total", "Reads that found the key", name, all.hits);
  out.add("misses_total", "Reads that did not find the key", name, all.misses);
  out.add("evicted_keys_total", "Keys evicted from the application; every node counts the same evictions",
          name, all.evictions);
  out.add("connections", "Open connections per application", name, all.connections);
  out.add("refused_connections_total", "Connections rejected because a limit was reached", name,
          ledger.refused);
  out.add_latencies(name, all.latencies, ledger.latency_ns());
  out.add_times("request_part_seconds_total",
                "Time of non-blocking requests, split into waiting, disk, replication and execution", name,
                ledger.times.since_start());
}

void add_busiest(ApplicationFamilies& out, const StateView& store,
                 const activity::Activity::Ledgers& ledgers) {
  std::vector<std::pair<uint64_t, const activity::Ledger*>> ranked;
  for (const auto& [name, ledger] : ledgers) {
    // Anybody may read the metrics, so they don't name tokens.
    if (ledger->label != name) continue;
    const activity::Period recent = ledger->last(limits::kRecentPeriods);
    ranked.emplace_back(recent.work + recent.connections * limits::kRequestWork, ledger.get());
  }
  store.meter().add(ledgers.size() * limits::kRedisChangeWork);
  // Ties keep their order by name, so that successive scrapes select the same applications.
  std::ranges::stable_sort(ranked, std::greater<>(), [](const auto& entry) { return entry.first; });
  ranked.resize(std::min(ranked.size(), limits::kMeasuredApplications));
  for (const auto& [rank, ledger] : ranked) add_requests(out, *ledger);
}

void add_fullest(ApplicationFamilies& out, const StateView& store) {
  std::vector<ApplicationSize> sizes = application_sizes(store);
  // Rank caches by size only: a cache is always full, and must not displace an application whose writes will
  // soon be refused.
  std::ranges::stable_sort(sizes, std::greater<>(), [](const ApplicationSize& size) {
    const bool is_bounded = size.quota_bytes.value_or(0) > 0 && !size.evicts;
    return std::pair(is_bounded ? size.bytes * 10 / *size.quota_bytes : 0, size.bytes);
  });
  sizes.resize(std::min(sizes.size(), limits::kMeasuredApplications));
  for (const ApplicationSize& size : sizes) {
    out.add("bytes", "Bytes counted towards the application's quota", size.name, size.bytes);
    if (size.quota_bytes)
      out.add("quota_bytes", "The application's quota, if set", size.name, *size.quota_bytes);
    out.add("evicts", "1 if the application evicts keys to stay within its quota", size.name,
            size.evicts ? 1 : 0);
  }
}

}  // namespace

std::string application_metrics(const StateView& store, const activity::Activity& activity) {
  ApplicationFamilies out;
  const activity::Times writes = activity.writes().since_start();
  out.add("client_writes_total", "Writes of all clients at this node; a pipeline counts once", "",
          writes.requests);
  out.add_times("client_write_part_seconds_total",
                "Time of those writes, split into waiting, disk, replication and execution", "", writes);
  add_busiest(out, store, activity.ledgers());
  add_fullest(out, store);
  return out.text();
}

}  // namespace patronus::api
