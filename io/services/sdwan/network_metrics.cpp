#include "io/services/sdwan/network_metrics.h"

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/metric_type.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/sdwan/path_selection.h"
#include "io/contract/sdwan/maintenance_windows.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/reasons.h"
#include "io/services/sdwan/probes/site_health.h"

namespace patronus {
namespace {

class MetricFamilies {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  void add(std::string_view name, const char* help, Labels labels, double value) {
    auto family = std::ranges::find(families_, name, &prometheus::MetricFamily::name);
    if (family == families_.end()) {
      const auto type =
          name.ends_with("_total") ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge;
      family = families_.insert(family, {std::string(name), help, type, {}});
    }
    prometheus::ClientMetric& metric = family->metric.emplace_back();
    metric.label = std::move(labels);
    metric.gauge.value = metric.counter.value = value;
  }

  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  std::vector<prometheus::MetricFamily> families_;
};

class NetworkMetrics : public MetricFamilies {
 public:
  NetworkMetrics(const Tables& tables, int64_t now_wall_ms) : tables_(tables), now_wall_ms_(now_wall_ms) {}

  void add_alarms(const std::vector<sdwan::Alarm>& alarms) {
    for (const char* severity : {"critical", "warning"}) {
      const auto count = std::ranges::count(alarms, std::string_view(severity), &sdwan::Alarm::severity);
      add("patronus_alarms", "Number of active network alarms", {{"severity", severity}},
          static_cast<double>(count));
    }
    for (const sdwan::Alarm* alarm : chosen("alarms", alarms, [](const auto&) { return true; })) {
      const Policy* policy = alarm->policy();
      add("patronus_alarm",
          "Number of policies left without a usable path by this alarm's cause; absent when the alarm is not "
          "active",
          {{"code", std::string(alarm->code)},
           {"severity", std::string(alarm->severity())},
           {"site", alarm->site == nullptr ? "" : alarm->site->fields.name},
           {"site_id", alarm->site == nullptr ? "" : alarm->site->id},
           {"line", alarm->line == nullptr ? "" : line_of(*alarm->site, alarm->line->address)},
           {"policy", policy == nullptr ? "" : policy->fields.name},
           {"policy_id", policy == nullptr ? "" : policy->id}},
          static_cast<double>(alarm->policies.size()));
    }
  }

  void add_sites() {
    const auto has_problem = [&](const auto& row) {
      return sdwan::health_of(tables_, row.second).status != "active";
    };
    for (const auto* row : chosen("sites", tables_.sites(), has_problem)) {
      const Site& site = row->second;
      const sdwan::SiteHealth health = sdwan::health_of(tables_, site);
      const Labels labels{{"site", site.fields.name}};
      add("patronus_site_endpoints", "Number of uplinks at the site", labels,
          static_cast<double>(site.fields.endpoints.size()));
      if (health.since_wall_ms != 0) {
        add("patronus_site_endpoints_reachable",
            "Number of reachable uplinks at the site; absent until they have been probed", labels,
            static_cast<double>(health.reachable));
      }
      add("patronus_site_in_maintenance", "1 during the site's maintenance window", labels,
          sdwan::is_in_maintenance(site.fields.details, now_wall_ms_) ? 1 : 0);
    }
  }

  void add_paths() {
    const auto has_problem = [](const auto& row) {
      return row.second && row.second->verdict.status != PathStatus::kUp;
    };
    for (const auto* row : chosen("paths", tables_.paths(), has_problem)) {
      if (row->second) add_path(row->second->verdict);
    }
  }

  void add_policies() {
    const auto has_problem = [&](const auto& row) { return totals_of(row.second).outside > 0; };
    for (const auto* row : chosen("policies", tables_.policies(), has_problem)) {
      const Labels labels{{"policy", row->second.fields.name}};
      const PolicyTotals totals = totals_of(row->second);
      if (totals.within + totals.outside > 0) {
        add("patronus_policy_within_limits",
            "1 if the policy has a usable path; absent while the policy is not being measured", labels,
            totals.outside == 0 ? 1 : 0);
      }
      if (totals.switches)
        add("patronus_policy_switches_total", "Number of times the policy has switched paths", labels,
            static_cast<double>(*totals.switches));
      if (row->second.fields.source_tag.empty()) continue;
      add("patronus_policy_pairs_outside_limits",
          "Number of site pairs of a tag-based policy that have no usable path", labels,
          static_cast<double>(totals.outside));
    }
  }

 private:
  // Totals over the pairs of one policy.
  struct PolicyTotals {
    size_t within = 0;
    size_t outside = 0;
    std::optional<uint64_t> switches;  // unset for a tag-based policy, whose sum could decrease
  };

  PolicyTotals totals_of(const Policy& policy) const {
    PolicyTotals totals;
    for (const PolicyPair& pair : tables_.pairs_of(policy)) {
      const Compliance compliance = sdwan::compliance_of(tables_, pair);
      if (compliance == Compliance::kWithin) ++totals.within;
      if (compliance == Compliance::kOutside) ++totals.outside;
      const Selection* selection = policy.fields.source_tag.empty() ? tables_.selection(pair) : nullptr;
      if (selection != nullptr) totals.switches = selection->switch_count;
    }
    return totals;
  }

  // Returns the rows that get their own metrics, preferring rows with problems. Also adds a metric that
  // counts the omitted rows.
  template <typename Rows, typename Test>
  std::vector<const typename Rows::value_type*> chosen(const char* kind, const Rows& rows,
                                                       const Test& has_problem) {
    std::vector<const typename Rows::value_type*> all;
    all.reserve(rows.size());
    for (const auto& row : rows) all.push_back(&row);
    if (all.size() > limits::kMeasuredObjects) {
      std::ranges::stable_partition(all, [&](const auto* row) { return has_problem(*row); });
      all.resize(limits::kMeasuredObjects);
    }
    add("patronus_network_unlisted", "Number of objects omitted from the per-object metrics",
        {{"kind", kind}}, static_cast<double>(rows.size() - all.size()));
    return all;
  }

  // Returns the uplink's label, which is its type. The second uplink of a type is "fiber#2".
  static std::string line_of(const Site& site, const std::string& address) {
    const std::vector<SiteEndpoint>& lines = site.fields.endpoints;
    const auto own = std::ranges::find(lines, address, &SiteEndpoint::address);
    const auto before =
        std::ranges::count(lines.begin(), own, own->interface_type, &SiteEndpoint::interface_type);
    return own->interface_type + (before == 0 ? "" : "#" + std::to_string(before + 1));
  }

  void add_path(const PathVerdict& path) {
    const Site& source = *tables_.site(path.key.source_site);
    const Site& destination = *tables_.site(path.key.destination_site);
    const Labels labels{{"source", source.fields.name},
                        {"source_line", line_of(source, path.key.source_endpoint)},
                        {"destination", destination.fields.name},
                        {"destination_line", line_of(destination, path.key.destination_endpoint)}};
    add("patronus_path_up", "1 unless the path is down", labels, path.status == PathStatus::kDown ? 0 : 1);
    add("patronus_path_loss_ratio", "Fraction of probes lost on the path", labels, path.loss_ppm / 1e6);
    add("patronus_path_score", "Call quality score of the path, from 0 to 100", labels, path.score);
    if (path.status == PathStatus::kDown) return;
    add("patronus_path_latency_seconds", "Round-trip time of the path; absent while the path is down", labels,
        path.latency_us / 1e6);
    add("patronus_path_jitter_seconds", "Jitter of the path; absent while the path is down", labels,
        path.jitter_us / 1e6);
  }

  const Tables& tables_;
  int64_t now_wall_ms_;
};

}  // namespace

std::string render_probe_metrics(const sdwan::Figures& probes) {
  constexpr double kNotKnown = std::numeric_limits<double>::quiet_NaN();
  MetricFamilies all;
  const auto number = [&](const char* name, const char* help, double value) {
    all.add(name, help, {}, value);
  };
  const auto total = [&](const char* name, const char* help, uint64_t value) {
    number(name, help, static_cast<double>(value));
  };
  total("patronus_probes_sent_total", "Uplink and path probes sent", probes.sent);
  total("patronus_probe_answers_total", "Authentic probe responses received in time", probes.answers);
  total("patronus_probe_lost_total", "Probes that timed out", probes.lost);
  total("patronus_probe_late_total", "Authentic probe responses received after the timeout", probes.late);
  total("patronus_probe_forged_total",
        "Datagrams that failed authentication with the site's key or were not responses", probes.forged);
  total("patronus_probe_replayed_total", "Authentic probe responses that had already been received",
        probes.replayed);
  total("patronus_probe_malformed_total", "Datagrams that were not valid probes", probes.malformed);
  total("patronus_probe_unsent_total", "Probes not sent because of insufficient system buffer space",
        probes.unsent);
  total("patronus_verdicts_proposed_total", "Uplink and path status updates proposed by this node as leader",
        probes.verdicts);
  number("patronus_endpoints", "Number of uplinks being probed", static_cast<double>(probes.endpoints));
  number("patronus_endpoints_reachable", "Number of uplinks reachable from this node",
         static_cast<double>(probes.endpoints_reachable));
  number("patronus_paths", "Number of paths being probed", static_cast<double>(probes.paths));
  const auto seen = [&](const char* name, const char* help, size_t value) {
    number(name, help, probes.is_cut_off ? kNotKnown : static_cast<double>(value));
  };
  seen("patronus_paths_up", "Paths that are up, as seen by this node; NaN if the node is isolated",
       probes.paths_up);
  seen("patronus_paths_degraded",
       "Paths that are degraded, as seen by this node; NaN if the node is isolated", probes.paths_degraded);
  seen("patronus_paths_down", "Paths that are down, as seen by this node; NaN if the node is isolated",
       probes.paths_down);
  number("patronus_probes_cut_off", "1 if no uplink is responding, so status updates are suspended",
         probes.is_cut_off ? 1 : 0);
  number("patronus_probe_interval_seconds",
         "Interval between probes of the same uplink or path; NaN if nothing is being probed",
         probes.interval_seconds > 0 ? probes.interval_seconds : kNotKnown);
  return all.text();
}

std::string render_network_metrics(const Tables& tables, const sdwan::Alarms& alarms, int64_t now_wall_ms) {
  NetworkMetrics metrics(tables, now_wall_ms);
  metrics.add_alarms(alarms.all);
  metrics.add_sites();
  metrics.add_paths();
  metrics.add_policies();
  return metrics.text();
}

}  // namespace patronus
