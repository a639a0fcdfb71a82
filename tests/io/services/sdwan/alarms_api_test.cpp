// Alarms of the network: one for each cause, silenced by maintenance, and apart from the cluster's health.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/base/json/members.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/service.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::alarms_api_test {
namespace {

using Texts = std::vector<std::string>;
constexpr int kShops = 40;

// A hub with the lines hub:1 and hub:2, and a policy to each shop. Only hub:1 is fast enough for them.
class AlarmsApi : public testing::Test {
 protected:
  AlarmsApi() {
    write(PutSiteOp{"hub", true, {"Hub", {{"hub:1", "fiber", 0}, {"hub:2", "lte", 0}}, 1}, {}});
    VerdictsOp lines{{{"hub", "hub:1", true, 1}, {"hub", "hub:2", true, 1}}, {}};
    for (int i = 0; i < kShops; ++i) {
      write(PutSiteOp{shop(i), true, {shop(i), {{"shop:1", "dsl", 0}}, 1}, {}});
      write(PutPolicyOp{"p" + shop(i),
                        true,
                        {"to " + shop(i), true, "hub", shop(i), PathPreference::kScore, 100'000, {}, {}},
                        {}});
      lines.endpoints.push_back({shop(i), "shop:1", true, 1});
    }
    write(lines);
    measure("hub:1", 0, kShops, PathStatus::kUp, 20);
    measure("hub:2", 0, kShops, PathStatus::kUp, 200);
  }
  static std::string shop(int number) { return "shop" + std::to_string(number); }
  void write(TableOp op) { EXPECT_EQ(api_.node.write(std::move(op)).value().outcome, Outcome::kOk); }
  void measure(const std::string& line, int first, int end, PathStatus status, uint32_t latency_ms = 0) {
    VerdictsOp op;
    for (int i = first; i < end; ++i)
      op.paths.push_back({{"hub", line, shop(i), "shop:1"}, status, latency_ms * 1'000, 0, 0, 90});
    write(op);
  }
  void lose_shop(int number) {
    write(VerdictsOp{{{shop(number), "shop:1", false, 1}}, {}});
    for (const char* line : {"hub:1", "hub:2"}) measure(line, number, number + 1, PathStatus::kDown);
  }
  Texts alarms() {
    Texts texts;
    const picojson::value page = api_.ask("GET /api/v1/alarms").json();
    for (const picojson::value& item : json::array_of(page, "items"))
      texts.push_back(json::text_of(item, "severity") + " " + json::text_of(item, "code") + ": " +
                      json::text_of(item, "text"));
    return texts;
  }
  std::string metrics() {
    for (int i = 0; i < 6; ++i) api_.node.pass(std::chrono::milliseconds(200));
    return api_.ask("GET /metrics").body;
  }

  test::ApiNode api_;
};

TEST_F(AlarmsApi, ADeadLineIsOneAlarm) {
  EXPECT_EQ(alarms(), Texts{});
  write(VerdictsOp{{{"hub", "hub:1", false, 1}}, {}});
  EXPECT_EQ(alarms(), Texts{R"(warning line_down: the fiber uplink of site "Hub" (hub:1) is down)"});
  measure("hub:1", 0, kShops, PathStatus::kDown);
  EXPECT_EQ(
      alarms(),
      Texts{
          R"(critical line_down: the fiber uplink of site "Hub" (hub:1) is down; 40 policies have no usable path)"});
  EXPECT_NE(
      metrics().find(
          R"(patronus_alarm{code="line_down",severity="critical",site="Hub",site_id="hub",line="fiber",policy="",policy_id=""} 40)"),
      std::string::npos);
}

TEST_F(AlarmsApi, PoliciesThatFailAlikeAreGroupedByTheirCommonSite) {
  measure("hub:1", 0, 1, PathStatus::kUp, 150);
  EXPECT_EQ(alarms(),
            Texts{R"(warning policy_outside_limits: policy "to shop0" has no path within the limits)"});
  measure("hub:1", 1, 30, PathStatus::kUp, 150);
  lose_shop(5);
  for (const char* line : {"hub:1", "hub:2"}) measure(line, 39, 40, PathStatus::kDown);
  EXPECT_EQ(
      alarms(),
      (Texts{
          R"(critical policy_no_path: policy "to shop39" has no working path)",
          R"(critical site_down: site "shop5" is down; policy "to shop5" has no usable path)",
          R"(warning policy_outside_limits: 29 policies have no path within the limits through site "Hub")"}));
}

TEST_F(AlarmsApi, SitesThatNeverAnsweredAreOneAlarm) {
  for (const char* id : {"x", "y"}) {
    write(PutSiteOp{id, true, {id, {{"new:1", "dsl", 0}}, 1}, {}});
    write(VerdictsOp{{{id, "new:1", false, 0}}, {}});
  }
  EXPECT_EQ(alarms(), Texts{"warning sites_never_seen: 2 sites have never responded"});
}

TEST_F(AlarmsApi, MaintenanceSilencesASiteAndItsPoliciesWhileItLasts) {
  lose_shop(1);
  const auto set = [&](const std::string& more) {
    return api_
        .ask("PUT /api/v1/sites/shop1",
             R"({"name":"shop1","endpoints":[{"address":"shop:1","interface_type":"dsl"}])" + more + "}")
        .status;
  };
  ASSERT_EQ(set(R"(,"maintenance":{"from":"2099-01-01","until":"2100-01-01"})"), 200);
  EXPECT_EQ(alarms().size(), 1U);
  ASSERT_EQ(set(R"(,"maintenance":{"until":"2100-01-01"})"), 200);
  ASSERT_EQ(set(""), 200);
  EXPECT_EQ(alarms(), Texts{}) << "a client that doesn't know the field keeps it";
  const Tables& tables = (*api_.node).store().tables();
  EXPECT_EQ(sdwan::find_alarms(tables, tables.site("shop1")->fields.details.maintenance->until_wall_ms, "")
                .all.size(),
            1U);
  EXPECT_EQ(set(R"(,"maintenance":{"until":"2001-01-01"})"), 422);
  ASSERT_EQ(set(R"(,"maintenance":null)"), 200);
  EXPECT_EQ(alarms().size(), 1U);
}

TEST_F(AlarmsApi, AreFindingsThatLeaveTheClustersHealthAlone) {
  const std::string status = api_.ask("GET /api/v1/cluster/status").text("degraded");
  for (int i = 0; i < 25; ++i) lose_shop(i);
  Texts codes;
  const picojson::value all = api_.ask("GET /api/v1/cluster/findings").json();
  for (const picojson::value& finding : json::array_of(all, "findings")) {
    if (json::text_of(finding, "alarm") == "-") continue;
    EXPECT_EQ(json::text_of(finding, "severity"), "ok");
    codes.push_back(json::text_of(finding, "code"));
  }
  Texts expected(limits::kAlarmFindingsMax, "site_down");
  expected.emplace_back("more_alarms");
  EXPECT_EQ(codes, expected);
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/status").text("degraded"), status);
}

TEST_F(AlarmsApi, ALeaderThatHearsNoSiteIsAnAlarm) {
  static_cast<api::SdwanService&>(*api_.services().bundled).probes = sdwan::Figures{.is_cut_off = true};
  ASSERT_EQ(alarms().size(), 1U);
  EXPECT_TRUE(alarms().front().starts_with("critical probes_cut_off: the leader "));
}

TEST_F(AlarmsApi, MetricsAreBoundedAndKeepTheProblems) {
  ImportSitesOp many{"aaaaaaa", {}};
  VerdictsOp heard;
  for (size_t i = 0; i < limits::kMeasuredObjects; ++i) {
    many.rows.push_back({{"n" + std::to_string(i), {{"n:1", "dsl", 0}}, 0}});
    heard.endpoints.push_back({"aa" + std::to_string(100'000 + i).substr(1), "n:1", true, 1});
  }
  write(many);
  write(heard);
  lose_shop(9);
  const std::string text = metrics();
  for (
      const char* line :
      {"patronus_network_unlisted{kind=\"sites\"} 41\n",
       "patronus_site_endpoints_reachable{site=\"shop9\"} 0\n",
       "patronus_policy_within_limits{policy=\"to shop9\"} 0\n",
       R"(patronus_path_latency_seconds{source="Hub",source_line="fiber",destination="shop1",destination_line="dsl"} 0.02)"})
    EXPECT_NE(text.find(line), std::string::npos) << line;
  EXPECT_EQ(text.find("hub:1"), std::string::npos) << "/metrics needs no login";
}

}  // namespace
}  // namespace patronus::api::alarms_api_test
