#include "io/services/cluster/reports/node_reports.h"

#include <utility>

#include "io/base/json/json.h"
#include "io/base/json/validator.h"
#include "io/contract/codec.h"
#include "io/contract/findings/balancers.h"
#include "io/contract/limits.h"

namespace patronus::api {
namespace {

// What the report of a node says, as of `now_s`.
findings::Examined examined(const NodeId& id, const contract::NodeReport& report, int64_t now_s) {
  findings::Examined one;
  one.node = id;
  one.report = report;
  one.certificate_days =
      findings::days_until_first({report.certificate_ends.begin(), report.certificate_ends.end()}, now_s);
  if (report.revocations_end)
    one.revocations_days = findings::days_until_first({static_cast<double>(*report.revocations_end)}, now_s);
  if (report.disk_free_bytes && report.disk_size_bytes)
    one.disk = findings::DiskRoom{static_cast<double>(*report.disk_free_bytes),
                                  static_cast<double>(*report.disk_size_bytes)};
  one.backup_problem = report.backup_problem;
  one.has_backups = report.has_backups;
  return one;
}

}  // namespace

void NodeReports::heard(const NodeId& from, const std::string& report, Instant now) {
  std::erase_if(heard_, [&](const auto& one) { return now - one.second.at > limits::kNodeReportValid; });
  if (report.starts_with('{') && !json::validate(report, {.bytes_max = report.size()}))
    heard_[from] = {report, now};
}

ReportsById NodeReports::valid(Instant now) const {
  ReportsById reports;
  for (const auto& [id, heard] : heard_) {
    if (now - heard.at > limits::kNodeReportValid) continue;
    auto report = contract::from_json<contract::NodeReport>(heard.report);
    if (report.balancers) findings::age_balancers(*report.balancers, now - heard.at);
    reports.emplace(id, std::move(report));
  }
  return reports;
}

std::string NodeReports::as_sent(const NodeId& id, Instant now) const {
  const auto heard = heard_.find(id);
  if (heard == heard_.end() || now - heard->second.at > limits::kNodeReportValid) return "null";
  return heard->second.report;
}

std::vector<findings::Finding> findings_in(const NodeId& self, const contract::ClusterStatus& status,
                                           const ReportsById& reports, int64_t now_ms) {
  std::vector<findings::Examined> all;
  for (const auto& [id, report] : reports) {
    findings::Examined& one = all.emplace_back(examined(id, report, now_ms / 1000));
    if (id == self) one.status = status;
    // What a node said last, before it fell silent, isn't true any more.
    const contract::NodeView* listed = status.node(id);
    if (id == self || listed == nullptr || listed->healthy) one.ready = report.components;
  }
  return findings::find(all);
}

}  // namespace patronus::api
