#include "io/services/cluster/reports/node_reports.h"

#include <chrono>
#include <utility>

#include "io/base/json/json.h"
#include "io/base/json/validator.h"
#include "io/contract/codec.h"
#include "io/contract/findings/balancers.h"
#include "io/contract/limits.h"

namespace patronus::api {
namespace {

constexpr size_t kMissedReportsMax = 4;
constexpr Duration kRestartsKept = std::chrono::hours(1);  // then the node is down, and no longer restarting

}  // namespace

void NodeReports::heard(const NodeId& from, const std::string& report, Instant now) {
  std::erase_if(heard_, [&](const auto& entry) {
    return now - entry.second.at > (entry.second.restarts ? kRestartsKept : limits::kNodeReportValid);
  });
  if (!report.starts_with('{') || json::validate(report, {.bytes_max = report.size()})) return;
  Heard& latest = heard_[from] = {report, now, std::nullopt};
  // The search spares nearly all reports the parsing.
  if (report.contains(R"("restarts":)"))
    latest.restarts = contract::from_json<contract::NodeReport>(report).restarts;
  missed_.erase(from);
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

const NodeReports::Heard* NodeReports::valid_of(const NodeId& id, Instant now) const {
  const auto heard = heard_.find(id);
  return heard == heard_.end() || now - heard->second.at > limits::kNodeReportValid ? nullptr
                                                                                    : &heard->second;
}

std::string NodeReports::as_sent(const NodeId& id, Instant now) const {
  const Heard* heard = valid_of(id, now);
  return heard == nullptr ? "null" : heard->report;
}

std::optional<contract::Restarts> NodeReports::restarts_of(const NodeId& id, Instant now) const {
  const auto heard = heard_.find(id);
  if (heard == heard_.end() || now - heard->second.at > kRestartsKept) return std::nullopt;
  return heard->second.restarts;
}

const contract::ClientExperience* NodeReports::clients_of(const NodeId& id, Instant now) const {
  const Heard* heard = valid_of(id, now);
  if (heard == nullptr) return nullptr;
  if (!heard->clients) heard->clients = contract::from_json<contract::NodeReport>(heard->report).clients;
  return &*heard->clients;
}

void NodeReports::expect_from(const std::vector<NodeId>& senders, Instant now) {
  if (now < next_count_) return;
  next_count_ = now + limits::kNodeReportInterval;
  std::map<NodeId, size_t> before = std::exchange(missed_, {});
  for (const NodeId& id : senders) {
    if (valid_of(id, now) == nullptr) missed_[id] = before[id] + 1;
  }
}

bool NodeReports::is_missing(const NodeId& id) const {
  const auto missed = missed_.find(id);
  return missed != missed_.end() && missed->second > kMissedReportsMax;
}

std::vector<findings::Finding> findings_in(const NodeId& self, const contract::ClusterStatus& status,
                                           const ReportsById& reports, int64_t now_ms) {
  std::vector<findings::Examined> all;
  for (const auto& [id, report] : reports) {
    findings::Examined& entry = all.emplace_back();
    entry.node = id;
    entry.report = report;
    if (id == self) entry.status = status;
    // What a node said last, before it fell silent, isn't true any more.
    const contract::NodeView* listed = status.node(id);
    if (id != self && listed != nullptr && !listed->healthy) entry.report.components.clear();
  }
  return findings::find(all, now_ms / 1000);
}

}  // namespace patronus::api
