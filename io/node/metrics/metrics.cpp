#include "io/node/metrics/metrics.h"

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/metric_type.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>
#include <vector>

namespace patronus {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;
using Families = std::vector<MetricFamily>;

MetricFamily& family(Families& all, const char* name, const char* help, MetricType type) {
  all.push_back({name, help, type, {}});
  return all.back();
}

// For values that are unknown, where any number would be wrong.
constexpr double kUnknown = std::numeric_limits<double>::quiet_NaN();

// The serializer reads the value that matches the family's type.
void add_sample(MetricFamily& to, std::vector<ClientMetric::Label> labels, auto value) {
  ClientMetric& metric = to.metric.emplace_back();
  metric.label = std::move(labels);
  metric.gauge.value = metric.counter.value = static_cast<double>(value);
}

void gauge(Families& all, const char* name, const char* help, auto value) {
  add_sample(family(all, name, help, MetricType::Gauge), {}, value);
}

void counter(Families& all, const char* name, const char* help, auto value) {
  add_sample(family(all, name, help, MetricType::Counter), {}, value);
}

ClientMetric histogram(const DurationHistogram& from) {
  ClientMetric metric;
  metric.histogram.sample_count = from.count();
  metric.histogram.sample_sum = from.sum_seconds();
  uint64_t cumulative = 0;
  for (size_t i = 0; i < from.counts().size(); ++i) {
    cumulative += from.counts()[i];
    const double bound = i < DurationHistogram::kBounds.size() ? DurationHistogram::kBounds[i]
                                                               : std::numeric_limits<double>::infinity();
    metric.histogram.bucket.push_back({cumulative, bound});
  }
  return metric;
}

// Dashboards and alerts depend on these names, so they must not change.
void cluster_families(Families& all, const Status& status) {
  gauge(all, "cluster_nodes_total", "Number of nodes in the cluster configuration", status.nodes.size());
  gauge(all, "cluster_nodes_healthy", "Number of nodes heard from within the contact timeout",
        status.nodes_healthy);
  gauge(all, "cluster_is_leader", "1 if this node is the leader", status.role == "leader" ? 1 : 0);
  gauge(all, "cluster_current_term", "Raft term", status.term.value);
  gauge(all, "cluster_state_size_bytes", "Size of the replicated state", status.state_bytes);
  gauge(all, "patronus_state_quota_bytes", "Size of the replicated state at which writes are rejected",
        status.state_quota_bytes);
  counter(all, "cluster_elections_total", "Elections won since the cluster was created",
          status.elections_total);
  counter(all, "cluster_heartbeats_sent_total", "Heartbeats this node sent as leader",
          status.counters.heartbeats_sent);
  counter(all, "cluster_heartbeats_received_total", "Heartbeats this node received as follower",
          status.counters.heartbeats_received);
  counter(all, "cluster_state_replications_total", "Batches of entries replicated to or by this node",
          status.counters.replications);
  counter(all, "cluster_failovers_total",
          "Leadership changes from one node to another since the cluster was created",
          status.failovers_total);
}

// Whether the cluster serves, as far as this node knows.
void service_families(Families& all, const Status& status) {
  gauge(all, "patronus_writes_served", "1 if the cluster accepts writes",
        status.writes == WriteService::kServed ? 1 : 0);
  gauge(all, "patronus_failure_tolerance",
        "Number of voter failures the cluster can tolerate while still accepting writes",
        status.failure_tolerance);
  if (status.zone_tolerance)
    gauge(all, "patronus_zone_tolerance",
          "Number of zone failures the cluster can tolerate while still accepting writes",
          *status.zone_tolerance);
  gauge(all, "patronus_replicas", "Number of read replicas admitted to the cluster", status.replicas.size());
  gauge(all, "patronus_is_replica", "1 if this node is a read replica", status.role == "replica" ? 1 : 0);
  const auto own = std::ranges::find(status.nodes, status.id, &NodeView::id);
  gauge(all, "patronus_node_weight", "This node's load balancing weight, from 0 to 100",
        own == status.nodes.end() ? kFullWeight : own->weight);
  gauge(all, "patronus_settings_version", "Number of cluster settings changes applied by this node",
        status.settings_version);
}

// Whether the nodes' states are equal, and by which version they work.
void state_families(Families& all, const Status& status) {
  const auto state = std::ranges::find(status.components, "state", &ComponentView::name);
  const bool is_amiss = state != status.components.end();
  gauge(all, "patronus_state_diverged", "1 if this node's state differs from the majority's",
        is_amiss && !state->tolerated ? 1 : 0);
  gauge(all, "patronus_state_disputed",
        "1 if this node's state differs from another node's and no state has a majority",
        is_amiss && state->tolerated ? 1 : 0);
  gauge(all, "patronus_state_compared_index",
        "Last index at which this node's state was compared with a majority's", status.compared.value);
  gauge(all, "patronus_state_divergences", "Number of state divergences recorded in the past year",
        status.divergences);
  counter(all, "patronus_work_total", "Work performed by the node, in units of about 25 ns", status.work);
  counter(all, "patronus_malformed_entries_total", "Malformed log entries, which all nodes ignore",
          status.malformed_entries);
  gauge(all, "patronus_cluster_version", "Version at which the cluster is operating", status.cluster_version);
}

void node_families(Families& all, const Status& status, const Metrics& metrics, const std::string& version) {
  gauge(all, "patronus_has_leader", "1 if this node has a known leader", status.leader.empty() ? 0 : 1);
  gauge(all, "patronus_ready", "1 if this node is ready to serve", status.ready ? 1 : 0);
  MetricFamily& components = family(
      all, "patronus_component_ok",
      "1 if this component of the node is healthy; see /health/ready?verbose for details", MetricType::Gauge);
  for (const ComponentView& component : status.components)
    add_sample(components, {{"component", component.name}}, component.ok ? 1 : 0);
  gauge(all, "patronus_commit_index", "Highest index known to be committed", status.commit.value);
  gauge(all, "patronus_applied_index", "Highest index applied to the state", status.applied.value);
  gauge(all, "patronus_log_bytes", "Size of the retained log", status.log_bytes);
  gauge(all, "patronus_log_first_index", "Index of the first retained log entry", status.log_first.value);
  gauge(all, "patronus_checkpoint_applied_index", "Highest index included in the on-disk checkpoint",
        status.checkpoint_applied.value);
  gauge(all, "patronus_sessions_active", "Number of active sessions", status.sessions);
  gauge(all, "patronus_state_keys", "Keys in the replicated state", status.state_keys);
  gauge(all, "patronus_idempotency_responses", "Stored responses to writes with an Idempotency-Key",
        status.responses);
  gauge(all, "patronus_idempotency_bytes", "Memory used by stored responses, out of 128 MiB",
        status.responses_bytes);
  gauge(all, "patronus_http_connections", "Open HTTP connections", metrics.http_connections);
  counter(all, "patronus_http_disconnected_total", "Connections closed to free resources for other clients",
          metrics.http_disconnected);
  gauge(all, "patronus_protocol_version", "Protocol version that all members are known to support",
        status.protocol);
  gauge(all, "patronus_disk_full", "1 if there is not enough disk space for the next log segment",
        status.room < LogSpace::kUnknown ? 1 : 0);
  counter(all, "patronus_elections_started_total", "Elections this node started",
          status.counters.elections_started);
  counter(all, "patronus_wal_written_bytes_total", "Bytes written to the log on disk", metrics.wal_bytes);
  counter(all, "patronus_checkpoint_damage_total",
          "Number of times corruption was detected while copying the checkpoint", metrics.checkpoint_damage);
  counter(all, "patronus_snapshot_sent_bytes_total", "Snapshot bytes sent to other nodes",
          metrics.snapshot_bytes_sent);
  MetricFamily& lag = family(all, "patronus_peer_lag_entries",
                             "Replication lag of a peer, in log entries; NaN if unknown", MetricType::Gauge);
  for (const NodeView& node : status.nodes) {
    if (node.id == status.id) continue;
    add_sample(lag, {{"peer", node.id}},
               !node.last_contact_ms ? kUnknown : static_cast<double>(node.lag_entries));
  }
  add_sample(family(all, "patronus_build_info", "Build information, with the version and node as labels",
                    MetricType::Gauge),
             {{"version", version}, {"node", status.id}}, 1);
}

void request_families(Families& all, const Metrics& metrics) {
  family(all, "patronus_wal_fsync_duration_seconds", "Duration of a log write, including fdatasync",
         MetricType::Histogram)
      .metric.push_back(histogram(metrics.wal_fsync));
  family(all, "patronus_checkpoint_duration_seconds", "Duration of a checkpoint", MetricType::Histogram)
      .metric.push_back(histogram(metrics.checkpoints));
  MetricFamily& requests =
      family(all, "patronus_http_request_duration_seconds",
             "Time from receiving a complete request to sending its response", MetricType::Histogram);
  for (const auto& [labels, durations] : metrics.requests) {
    ClientMetric metric = histogram(durations);
    metric.label = {{"route", std::string(std::get<0>(labels))},
                    {"method", std::string(std::get<1>(labels))},
                    {"code", std::to_string(std::get<2>(labels))}};
    requests.metric.push_back(std::move(metric));
  }
}

void redis_families(Families& all, const Metrics& metrics) {
  gauge(all, "patronus_redis_connections", "Open Redis client connections", metrics.redis_connections);
  if (metrics.redis_commands.empty()) return;
  MetricFamily& commands =
      family(all, "patronus_redis_commands_total", "Redis commands processed", MetricType::Counter);
  for (const auto& [key, count] : metrics.redis_commands)
    add_sample(commands, {{"command", std::string(key.first)}, {"result", key.second ? "error" : "ok"}},
               count);
}

void namespace_families(Families& all, const std::vector<NamespaceFigures>& namespaces) {
  // A namespace has no series where `value_of` returns nullopt.
  const auto add = [&](const char* name, const char* help, MetricType type, const auto& value_of) {
    MetricFamily added{name, help, type, {}};
    for (const NamespaceFigures& one : namespaces) {
      const std::optional<uint64_t> value = std::invoke(value_of, one);
      if (value) add_sample(added, {{"name", one.name}}, *value);
    }
    if (!added.metric.empty()) all.push_back(std::move(added));
  };
  add("patronus_namespace_keys", "Number of keys in the namespace", MetricType::Gauge,
      &NamespaceFigures::keys);
  add("patronus_namespace_bytes", "Bytes counted against the namespace's quota", MetricType::Gauge,
      &NamespaceFigures::bytes);
  add("patronus_namespace_quota_bytes", "Quota of the namespace, if set", MetricType::Gauge,
      &NamespaceFigures::quota_bytes);
  add("patronus_namespace_history_bytes", "Size of the namespace's history", MetricType::Gauge,
      &NamespaceFigures::history_bytes);
  add("patronus_namespace_evicted_keys_total", "Keys evicted from the namespace, if eviction is enabled",
      MetricType::Counter,
      [](const NamespaceFigures& one) { return one.evicts ? std::optional(one.evicted) : std::nullopt; });
}

void process_families(Families& all, const ProcessFigures& process) {
  counter(all, "process_cpu_seconds_total", "Total CPU time used by the process", process.cpu_seconds);
  gauge(all, "process_resident_memory_bytes", "Resident memory size", process.resident_bytes);
  gauge(all, "process_open_fds", "Open file descriptors", process.open_fds);
  gauge(all, "process_max_fds", "Maximum number of open file descriptors", process.max_fds);
  gauge(all, "process_start_time_seconds", "Start time of the process, in Unix time",
        process.start_time_seconds);
  if (process.disk) {
    gauge(all, "patronus_disk_free_bytes", "Free space on the disk that holds the data directory",
          process.disk->free_bytes);
    gauge(all, "patronus_disk_size_bytes", "Size of the disk that holds the data directory",
          process.disk->size_bytes);
  }
  counter(all, "patronus_log_lines_dropped_total",
          "Log lines dropped because the log output was not being read", process.log_lines_dropped);
}

void memory_families(Families& all, const MemoryBudget& memory) {
  gauge(all, "patronus_memory_budget_bytes", "Memory available to the node; NaN if there is no known limit",
        memory.limit() == MemoryBudget::kUnlimited ? kUnknown : static_cast<double>(memory.limit()));
  MetricFamily& pools = family(all, "patronus_memory_pool_bytes",
                               "Memory used by each of the node's memory pools", MetricType::Gauge);
  for (const MemoryPool pool : kAllMemoryPools)
    add_sample(pools, {{"pool", std::string(memory_pool_name(pool))}}, memory.of(pool));
}

void backup_families(Families& all, const BackupFigures& backup) {
  gauge(all, "patronus_backup_last_success_timestamp_seconds",
        "Unix time through which all changes are on every backup target; NaN if no backup is known to exist",
        backup.covered_ms != 0 ? static_cast<double>(backup.covered_ms) / 1000 : kUnknown);
  gauge(all, "patronus_backup_lag_seconds", "Time since all backup targets were last up to date",
        backup.lag_ms ? static_cast<double>(*backup.lag_ms) / 1000 : kUnknown);
  gauge(all, "patronus_backup_keys_lag_seconds", "Age of the keys on the backup target with the greatest lag",
        backup.keys_lag_ms ? static_cast<double>(*backup.keys_lag_ms) / 1000 : kUnknown);
  gauge(all, "patronus_backup_ok",
        "1 if all archives and off-site backups are healthy; NaN if there are no backups",
        backup.ok ? static_cast<double>(*backup.ok) : kUnknown);
}

void tls_families(Families& all, const Metrics& metrics, const ProcessFigures& process) {
  if (!metrics.balancer_certificates.empty()) {
    MetricFamily& balancers = family(
        all, "patronus_balancer_cert_not_after_timestamp_seconds",
        "Unix time at which HAProxy's certificate expires, as reported with the most recent client write",
        MetricType::Gauge);
    for (const auto& [address, certificate] : metrics.balancer_certificates)
      add_sample(balancers, {{"balancer", address}}, certificate.end);
  }
  if (process.certificates_end.empty()) return;
  MetricFamily& ends = family(all, "patronus_cert_not_after_timestamp_seconds",
                              "Unix time at which a certificate in use expires", MetricType::Gauge);
  for (const auto& [name, end] : process.certificates_end) add_sample(ends, {{"cert", name}}, end);
  if (process.revocations_end) {
    gauge(all, "patronus_crl_next_update_timestamp_seconds",
          "Unix time at which the current certificate revocation list expires", *process.revocations_end);
  }
  counter(all, "patronus_tls_failures_total", "Connections closed because of a TLS error",
          process.tls_failures);
}

void database_families(Families& all, const Status& status, const ProcessFigures& process) {
  if (!process.database) return;
  gauge(all, "patronus_database_applied_index",
        "Highest index applied to the dashboard database; 0 while the database is being populated",
        status.database_applied.value_or(Index{}).value);
  gauge(all, "patronus_database_bytes", "Size of the dashboard database, excluding its WAL",
        process.database->bytes);
  counter(all, "patronus_database_transactions_total", "Transactions executed in the dashboard database",
          process.database->transactions);
  counter(all, "patronus_database_rebuilt_total",
          "Number of times the dashboard database was found corrupt, set aside and rebuilt from the state",
          process.database->rebuilt);
}

}  // namespace

bool is_monitoring(std::string_view path) {
  return path.starts_with("/health") || path == "/metrics" || path == "/api/v1/balancer/report";
}

bool waits_by_design(std::string_view path) {
  constexpr std::array<std::string_view, 11> kWords{"watch",    "/ws",     "lock",     "/login",
                                                    "password", "/users",  "snapshot", "restor",
                                                    "/admin/",  "/backup", "/import"};
  return std::ranges::any_of(kWords, [&](std::string_view word) { return path.contains(word); });
}

void DurationHistogram::observe(Duration duration) {
  const double seconds = static_cast<double>(duration.count()) / 1e9;
  size_t bucket = 0;
  while (bucket < kBounds.size() && seconds > kBounds[bucket]) ++bucket;
  ++counts_[bucket];
  ++count_;
  sum_seconds_ += seconds;
}

std::string render_metrics(const Status& status, const Metrics& metrics, const ProcessFigures& process,
                           const std::string& version, const BackupFigures& backup,
                           const std::vector<NamespaceFigures>& namespaces) {
  Families all;
  cluster_families(all, status);
  service_families(all, status);
  state_families(all, status);
  node_families(all, status, metrics, version);
  request_families(all, metrics);
  redis_families(all, metrics);
  gauge(all, "patronus_etcd_connections", "Open etcd gRPC client connections", metrics.etcd_connections);
  namespace_families(all, namespaces);
  process_families(all, process);
  memory_families(all, status.memory);
  tls_families(all, metrics, process);
  backup_families(all, backup);
  database_families(all, status, process);
  return prometheus::TextSerializer().Serialize(all);
}

}  // namespace patronus
