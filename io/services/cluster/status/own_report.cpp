// Builds the report that this node sends to the other nodes, and combines it with their reports.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/node/node.h"
#include "io/contract/codec.h"
#include "io/contract/findings/findings.h"
#include "io/contract/limits.h"
#include "io/node/activity/activity.h"
#include "io/services/backups/archiver.h"
#include "io/services/cluster/enrolment/balancers.h"
#include "io/services/cluster/service.h"
#include "io/services/cluster/status/cluster.h"

namespace patronus::api {
namespace {

contract::NodeTraffic traffic_of(const Metrics& metrics) {
  contract::NodeTraffic traffic;
  auto& [requests, errors, latency] = traffic;
  latency.resize(DurationHistogram::kBounds.size() + 1);
  for (const auto& [labels, times] : metrics.requests) {
    const auto& [path, method, status] = labels;
    if (is_monitoring(path)) continue;
    requests += times.count();
    if (status >= 500 && status != 507) errors += times.count();
    if (status >= 400 || waits_by_design(path)) continue;
    for (size_t i = 0; i < latency.size(); ++i) latency.at(i) += times.counts().at(i);
  }
  return traffic;
}

void add_machine(contract::NodeReport& report, const ProcessFigures& stats, int64_t cluster_ms) {
  for (const auto& [name, end] : stats.certificates_end) report.certificate_ends.push_back(std::llround(end));
  if (const auto& end = stats.authority_end)
    report.authority = {end->first, findings::days_until_first({end->second}, cluster_ms / 1000).value_or(0)};
  if (stats.authority_step) report.authority_step = stats.authority_step;
  report.authority_problem = stats.authority_problem;
  report.lost_files = stats.lost_files;
  report.rebuilt_files = stats.rebuilt_files;
  report.missing_files = stats.missing_files;
  report.restarts = stats.restarts;
  report.errors = stats.errors;
  if (stats.revocations_end) report.revocations_end = std::llround(*stats.revocations_end);
  if (stats.disk) {
    report.disk_free_bytes = std::llround(stats.disk->free_bytes);
    report.disk_size_bytes = std::llround(stats.disk->size_bytes);
    report.file_system = stats.disk->file_system;
  }
  report.memory_bytes = stats.memory_bytes;
  report.addresses_limited = stats.is_address_space_limited;
}

contract::MemoryUse use_of(const MemoryBudget& budget) {
  contract::MemoryUse use{.needed_bytes = budget.needed(), .unclaimed_bytes = budget.unclaimed()};
  for (const MemoryPool pool : kAllMemoryPools) use.pools.emplace(memory_pool_name(pool), budget.of(pool));
  return use;
}

void add_replicas(contract::NodeReport& report, const ClusterService& node, Now now) {
  constexpr size_t kBytesMax = 160 + limits::kNodeIdBytesMax;  // per replica
  const auto& replicas = node.state.replicas().all();
  if (replicas.size() < 2 || node.control.leader_id() != node.self) return;
  for (const auto& [id, heard] : node.reports.valid(now.mono)) {
    const contract::ShortReport& part = heard;
    if (replicas.contains(id) && contract::to_json(part).size() <= kBytesMax) report.replicas[id] = part;
  }
}

}  // namespace

contract::NodeReport own_report(const ClusterService& node, Now now) {
  const Index applied = node.state.applied();
  const ProcessFigures stats = node.control.process_figures();
  contract::NodeReport report;
  for (ComponentView& component : components_of(node.core, now))
    report.components.push_back({std::move(component)});
  add_machine(report, stats, node.cluster_stamp(now).wall_ms);
  if (stats.memory_bytes > 0) report.memory = use_of(node.core.memory());
  add_backups(report, node.backup, now.wall.unix_ms, node.cluster_stamp(now).wall_ms);
  // The finding no_backup requires that all nodes report false.
  if (report.has_backups == false && node.backup.archiver->are_backups_optional()) report.has_backups.reset();
  report.zone = node.zone;
  report.replica = node.core.context().boot.is_replica;
  report.draining = node.core.is_draining();
  report.applied_index = applied;
  report.lag_entries = std::max(node.core.raft().leader_commit(), applied).value - applied.value;
  report.compared_index = node.core.comparison().standing(node.self).at;
  report.process = to_hex(hash64("process", node.core.context().boot.seed));
  if (stats.start_time_seconds > 0)
    report.uptime_seconds =
        std::max<int64_t>(now.wall.unix_ms / 1000 - std::llround(stats.start_time_seconds), 0);
  report.traffic = traffic_of(node.metrics);
  if (node.activity != nullptr) report.clients = node.activity->experience(now.mono);
  add_replicas(report, node, now);
  node.bundled.add_to_report(report);
  if (node.state.kv().count(kRedisAddressNamespace) > 0) {
    report.scripts_unconfined = node.gateway.script_service() == ScriptService::kExempt;
    report.scripts_refused = node.gateway.script_service() == ScriptService::kRefused;
  }
  for (const auto& [host, seen] : node.metrics.outdated_proxies) {
    if (now.mono - seen < limits::kOutdatedProxyShown) report.outdated_proxies.push_back(host);
  }
  report.secrets = node.crypto.fingerprints();
  report.has_retired_secret = node.crypto.has_retired();
  report.is_first_node = node.joins.is_first_node;
  report.balancers = reported_balancers(node, now);
  node.settings.fill_report(report, node.state);
  return report;
}

ReportsById all_reports(const ClusterService& node, Now now) {
  ReportsById reports = node.reports.valid(now.mono);
  // A replica that has left is of no interest.
  std::erase_if(reports, [&](const auto& entry) {
    return entry.second.replica && !node.gateway.is_member(entry.first);
  });
  reports[node.self] = own_report(node, now);
  return reports;
}

ReportsById reports_with_replicas(const ClusterService& node, Now now) {
  ReportsById reports = all_reports(node, now);
  const auto leader = reports.find(node.control.leader_id());
  if (leader == reports.end()) return reports;
  for (const auto& [id, part] : leader->second.replicas) reports.emplace(id, contract::NodeReport{part});
  return reports;
}

contract::ClientExperience gather_experience(const ClusterService& node, std::vector<NodeView>& nodes,
                                             Now now) {
  auto all = node.activity == nullptr ? contract::ClientExperience{} : node.activity->experience(now.mono);
  for (const NodeView& view : nodes) {
    if (const contract::ClientExperience* clients = node.reports.clients_of(view.id, now.mono))
      all.add(*clients);
  }
  const std::optional<contract::LatencySplit>& slow = all.slow_writes;
  if (!slow || slow->disk_ms + slow->replication_ms < slow->total_ms() / 2) return all;
  const LinkMatrix links = node.core.link_matrix(now);
  for (NodeView& view : nodes) {
    const LinkRow* row = links.row(view.id);
    if (row != nullptr && std::chrono::microseconds(row->sync_us) >= limits::kNoticeableSync)
      view.slow_disk = true;
  }
  return all;
}

std::vector<NodeView> all_nodes(const ClusterService& node, const Status& status, Now now) {
  std::vector<NodeView> nodes = status.nodes;
  nodes.insert(nodes.end(), status.replicas.begin(), status.replicas.end());
  for (NodeView& view : nodes) {
    if (view.state == "expected") continue;
    view.restarts = view.id == node.self ? node.control.process_figures().restarts
                                         : node.reports.restarts_of(view.id, now.mono);
    view.report_missing = view.healthy && node.reports.is_missing(view.id);
  }
  (void)gather_experience(node, nodes, now);
  if (status.replicas.empty() && std::ranges::none_of(nodes, &NodeView::is_canary)) return nodes;
  const ReportsById reports = reports_with_replicas(node, now);
  for (NodeView& view : nodes) {
    const auto report = reports.find(view.id);
    if (report == reports.end() || (!view.is_canary && view.role != "replica")) continue;
    view.draining = report->second.draining;
    if (view.is_canary) continue;
    view.zone = report->second.zone;
    view.applied = report->second.applied_index.value_or(Index{});
    view.lag_entries = report->second.lag_entries.value_or(0);
  }
  return nodes;
}

}  // namespace patronus::api
