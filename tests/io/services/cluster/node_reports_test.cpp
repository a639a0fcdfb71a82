// The reports that nodes send about their own health: how long they count, and the findings that any node
// makes of them.
#include "io/services/cluster/reports/node_reports.h"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/contract/codec.h"
#include "io/contract/limits.h"

namespace patronus::api::node_reports_test {
namespace {

TEST(NodeReports, TheLatestOfEachNodeCountsForAWhile) {
  NodeReports reports;
  const auto report = [](int number) { return R"({"memory_bytes":)" + std::to_string(number) + "}"; };
  const auto valid_at = [&](Instant now) {
    std::string text;
    for (const auto& [id, valid] : reports.valid(now)) text += id + std::to_string(valid.memory_bytes);
    return text;
  };
  const Instant start{1'000'000'000};
  const Duration half = limits::kNodeReportValid / 2;
  const Instant end = start + limits::kNodeReportValid;
  for (const char* id : {"b", "c"}) reports.heard(id, report(1), start);
  EXPECT_EQ(valid_at(start + half), "b1c1");
  reports.heard("b", report(2), start + half);
  for (const char* invalid : {"no report", "[5]"}) reports.heard("c", invalid, start + half);
  EXPECT_EQ(valid_at(end), "b2c1");
  EXPECT_EQ(valid_at(end + Duration{1}), "b2");
  reports.heard("d", report(3), end + Duration{1});
  EXPECT_EQ(valid_at(end + half), "b2d3");
  EXPECT_EQ(valid_at(end + half + Duration{1}), "d3");
}

TEST(NodeReports, RestartsOutlastTheReportUntilANewerOneLacksThem) {
  NodeReports reports;
  const Instant later = Instant{} + 3 * limits::kNodeReportValid;
  reports.heard("b", R"({"restarts":{"count":3,"period_seconds":16}})", {});
  reports.heard("c", "{}", later);
  EXPECT_FALSE(reports.valid(later).contains("b"));
  EXPECT_EQ(reports.restarts_of("b", later).value_or(contract::Restarts{}).count, 3U);
  EXPECT_FALSE(reports.restarts_of("b", later + std::chrono::hours(1)));
  reports.heard("b", "{}", later);
  EXPECT_FALSE(reports.restarts_of("b", later));
}

TEST(NodeReports, AReportIsMissingOnlyAfterSeveralIntervals) {
  NodeReports reports;
  Instant now;
  const auto expect_for = [&](int intervals, const std::vector<NodeId>& senders) {
    for (int i = 0; i < intervals; ++i) {
      now = now + limits::kNodeReportInterval;
      reports.heard("c", "{}", now);
      reports.expect_from(senders, now);
      reports.expect_from(senders, now);
    }
  };
  expect_for(10, {"c"});
  expect_for(4, {"b", "c"});
  EXPECT_FALSE(reports.is_missing("b")) << "it has only just started";
  expect_for(1, {"b", "c"});
  EXPECT_TRUE(reports.is_missing("b"));
  EXPECT_FALSE(reports.is_missing("c"));
  reports.heard("b", "{}", now);
  EXPECT_FALSE(reports.is_missing("b"));
}

constexpr int64_t kNowSeconds = 1'800'000'000;
constexpr double kGib = 1 << 30;

double in_days(double days) { return kNowSeconds + days * 86'400; }

struct DiskSpace {
  double free_bytes = 0;
  double size_bytes = 0;
};

struct OwnHealth {
  std::vector<ComponentView> components;
  std::vector<double> certificate_ends;
  std::optional<double> revocations_end{};
  DiskSpace disk{kGib, kGib};
  std::string backup_problem{};
};

std::string node_report(const OwnHealth& health) {
  contract::NodeReport report;
  for (const ComponentView& component : health.components) report.components.push_back({component});
  report.certificate_ends.assign(health.certificate_ends.begin(), health.certificate_ends.end());
  report.revocations_end = health.revocations_end;
  report.disk_free_bytes = health.disk.free_bytes;
  report.disk_size_bytes = health.disk.size_bytes;
  report.backup_problem = health.backup_problem;
  return contract::to_json(report);
}

// What `self` finds if node b has this health: the code and node of each finding, and a part of its text.
using Found = std::map<std::string, std::string>;
void expect_found(const NodeId& self, const OwnHealth& health, const Found& expected,
                  bool is_b_silent = false) {
  NodeReports reports;
  reports.heard(self, node_report({}), {});
  reports.heard("b", node_report(health), {});
  std::string nodes;
  for (const std::string id : {"a", "b", "c"})
    nodes += R"({"id":")" + id + R"(","standing":"voter","voter":true,"log_room":"plenty","healthy":)" +
             (id == "b" && is_b_silent ? "false}" : "true}") + (id == "c" ? "" : ",");
  const std::string status =
      R"({"cluster_id":"c","leader":"a","healthy":true,"quorum":2,"failure_tolerance":1,"nodes":[)" + nodes +
      "]}";
  const std::string found = contract::to_json(findings::FindingList{findings_in(
      self, contract::from_json<contract::ClusterStatus>(status), reports.valid({}), kNowSeconds * 1'000)});
  const auto body = *json::parse(found);
  EXPECT_EQ(json::array_of(body, "findings").size(), expected.size()) << found;
  for (const picojson::value& finding : json::array_of(body, "findings")) {
    const auto part = expected.find(json::text_of(finding, "code") + " " + json::text_of(finding, "node"));
    EXPECT_TRUE(part != expected.end() && json::text_of(finding, "severity") == "warning" &&
                json::text_of(finding, "text").contains(part->second))
        << finding.serialize();
  }
}

TEST(NodeReports, EveryNodeFindsTheProblemsOfEveryNode) {
  const auto failing = [](const char* name, bool tolerated) {
    return OwnHealth{{{"leader", true, "fine", {}, false}, {name, false, "the reason", {}, tolerated}}, {}};
  };
  const std::pair<OwnHealth, Found> cases[] = {
      {failing("wal", false), {{"not_ready b", "the reason"}}},
      {failing("wal", true), {{"impaired b", "the reason"}}},
      {failing("clock", false), {{"clock b", "the reason"}}},
      {{{}, {in_days(90), in_days(22)}}, {}},
      {{{}, {in_days(90), in_days(21.9), in_days(23)}}, {{"certificate_expires b", "expires in 21 days"}}},
      {{{}, {in_days(0.1)}}, {{"certificate_expires b", "expires within a day"}}},
      {{{}, {in_days(-3), in_days(90)}}, {{"certificate_expired b", "has expired"}}},
      {{{}, {}, in_days(20)}, {{"revocations_expire -", " b"}}},
      {{{}, {}, {}, DiskSpace{11 * kGib, 1'000 * kGib}}, {}},
      {{{}, {}, {}, DiskSpace{9 * kGib, 1'000 * kGib}}, {{"disk_fills b", "9216 MiB"}}},
      {{{}, {}, {}, {}, "no bucket"}, {{"backup b", "no bucket"}}}};
  for (const auto& [health, expected] : cases) {
    for (const char* self : {"a", "b"}) expect_found(self, health, expected);
  }
}

TEST(NodeReports, TheComponentsOfASilentNodeAreOutdatedButNotItsCertificate) {
  expect_found("a", {{{"wal", false, "the reason", {}, false}}, {in_days(1.5)}},
               {{"silent b", "node b"}, {"certificate_expires b", "expires in 1 day"}}, true);
  expect_found("a", {{}, {in_days(-3)}}, {{"certificate_expired b", "has expired"}}, true);
}

}  // namespace
}  // namespace patronus::api::node_reports_test
