// What this node says about itself to the others, and what it makes of their reports.
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "core/base/number_text.h"
#include "core/node/node.h"
#include "io/base/json/members.h"
#include "io/services/cluster/cluster.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

void put_traffic(json::Writer& out, const Metrics& metrics) {
  uint64_t requests = 0;
  uint64_t errors = 0;
  std::array<uint64_t, DurationHistogram::kBounds.size() + 1> latency{};
  for (const auto& [labels, times] : metrics.requests) {
    const auto& [path, method, status] = labels;
    if (is_monitoring(path)) continue;
    requests += times.count();
    if (status >= 500 && status != 507) errors += times.count();
    if (status >= 400 || waits_by_design(path)) continue;
    for (size_t i = 0; i < latency.size(); ++i) latency.at(i) += times.counts().at(i);
  }
  out.begin_object("traffic").field("requests", requests).field("errors", errors).begin_array("latency");
  for (const uint64_t count : latency) out.value(count);
  out.end().end();
}

OwnHealth own_health(const ClusterService& node, Now now) {
  const ProcessFigures figures = node.control.process_figures();
  OwnHealth health{components_of(node.core, now), {}, figures.revocations_end};
  for (const auto& [name, end] : figures.certificates_end) health.certificate_ends.push_back(end);
  if (figures.disk) {
    health.disk = findings::DiskRoom{figures.disk->free_bytes, figures.disk->size_bytes};
    health.file_system = figures.disk->file_system;
  }
  health.memory = {figures.memory_bytes, figures.is_address_space_limited};
  health.has_backups = node.backup.report.has_value();
  // A cluster without off-site copies may want none.
  if (node.backup.report) health.backup_problem = backup_problem(node.backup, now.wall.unix_ms);
  return health;
}

uint64_t count_in(const picojson::value& report, const std::string& name) {
  return static_cast<uint64_t>(std::max<int64_t>(exact_number(json::text_of(report, name)).value_or(0), 0));
}

// Replicas have no links to each other, so the leader passes on what they need to know.
void put_replicas(json::Writer& out, const ClusterService& node, Now now) {
  constexpr size_t kBytesMax = 160;  // of each
  const auto& replicas = node.state.replicas().all();
  if (replicas.size() < 2 || node.control.leader_id() != node.self) return;
  out.begin_object("replicas");
  for (const auto& [id, report] : node.reports.valid(node.self, "", now.mono)) {
    if (!replicas.contains(id)) continue;
    picojson::object part;
    for (const char* name : {"secrets", "applied_index", "lag_entries", "draining", "zone"}) {
      if (report.contains(name)) part[name] = report.get(name);
    }
    if (const std::string text = picojson::value(part).serialize();
        text.size() <= kBytesMax + limits::kNodeIdBytesMax)
      out.key(id).raw(text);
  }
  out.end();
}

}  // namespace

std::string own_report(const ClusterService& node, Now now) {
  const Index applied = node.state.applied();
  std::string text;
  json::Writer out(text);
  write_health(out.begin_object(), own_health(node, now));
  if (!node.zone.empty()) out.field("zone", node.zone);
  if (node.core.context().boot.is_replica) out.field("replica", true);
  if (node.core.is_draining()) out.field("draining", true);
  out.field("applied_index", applied.value);
  out.field("lag_entries", std::max(node.core.raft().leader_commit(), applied).value - applied.value);
  out.field("compared_index", node.core.comparison().standing(node.self).at.value);
  out.field("process", to_hex(hash64("process", node.core.context().boot.seed)));
  put_traffic(out, node.metrics);
  put_replicas(out, node, now);
  if (node.metrics.probes && node.metrics.probes->is_cut_off) out.field("probes_cut_off", true);
  if (!node.control.process_figures().confines_scripts && node.gateway.runs_scripts() &&
      node.state.kv().count(kRedisAddressNamespace) > 0)
    out.field("scripts_unconfined", true);
  out.begin_array("secrets");
  for (const std::string& fingerprint : node.crypto.fingerprints()) out.value(fingerprint);
  out.end();
  if (node.crypto.has_retired()) out.field("has_retired_secret", true);
  node.settings.write_report(out, node.state);
  out.finish();
  return text;
}

std::map<NodeId, picojson::value> all_reports(const ClusterService& node, Now now) {
  std::map<NodeId, picojson::value> reports = node.reports.valid(node.self, own_report(node, now), now.mono);
  // A replica that has left is of no interest.
  std::erase_if(reports, [&](const auto& one) {
    return one.first != node.self && json::is_true(one.second, "replica") &&
           !node.gateway.is_member(one.first);
  });
  return reports;
}

std::map<NodeId, picojson::value> reports_with_replicas(const ClusterService& node, Now now) {
  std::map<NodeId, picojson::value> reports = all_reports(node, now);
  const auto leader = reports.find(node.control.leader_id());
  if (leader == reports.end() || json::text_of(leader->second, "replicas") == "-") return reports;
  if (const picojson::value& passed = leader->second.get("replicas"); passed.is<picojson::object>()) {
    for (const auto& [id, part] : passed.get<picojson::object>()) {
      if (part.is<picojson::object>()) reports.emplace(id, part);
    }
  }
  return reports;
}

std::vector<NodeView> all_nodes(const ClusterService& node, const Status& status, Now now) {
  std::vector<NodeView> nodes = status.nodes;
  nodes.insert(nodes.end(), status.replicas.begin(), status.replicas.end());
  if (status.replicas.empty() && std::ranges::none_of(nodes, &NodeView::is_canary)) return nodes;
  const std::map<NodeId, picojson::value> reports = reports_with_replicas(node, now);
  for (NodeView& view : nodes) {
    const auto report = reports.find(view.id);
    if (report == reports.end() || (!view.is_canary && view.role != "replica")) continue;
    view.draining = json::is_true(report->second, "draining");
    if (view.is_canary) continue;
    if (report->second.contains("zone")) view.zone = json::text_of(report->second, "zone");
    view.applied = Index{count_in(report->second, "applied_index")};
    view.lag_entries = count_in(report->second, "lag_entries");
  }
  return nodes;
}

}  // namespace patronus::api
