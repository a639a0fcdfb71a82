// How the API shows verdicts and samples: in paths, sites, the choices of policies, and the summary.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/base/json/members.h"
#include "io/base/time_text.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/service.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::paths_api_test {
namespace {

using enum PathStatus;

// The policy "p" from site a, with five endpoints, to site b, and "back" in the other direction.
class PathsApi : public testing::Test {
 protected:
  PathsApi() {
    SiteFields a{"A", {}, 1};
    for (const uint64_t cost : {5U, 4U, 3U, 1U, 0U})
      a.endpoints.push_back({"a:" + std::to_string(a.endpoints.size() + 1), "lte", cost});
    write(PutSiteOp{"a", true, a, {}});
    write(PutSiteOp{"b", true, {"B", {{"b:1", "lte", 0}}, 1}, {}});
    write(PutPolicyOp{"p", true, policy_, {}});
    write(PutPolicyOp{"back", true, {"Back", true, "b", "a", PathPreference::kScore, {}, {}, {}}, {}});
  }
  void write(TableOp op) { EXPECT_EQ(api_.node.write(std::move(op)).value().outcome, Outcome::kOk); }
  static PathKey path(int number) { return {"a", "a:" + std::to_string(number), "b", "b:1"}; }
  // Of the paths that aren't down, each is the best in one respect.
  void judge_paths() {
    write(VerdictsOp{{},
                     {{path(1), kUp, 20'000, 1'000, 10'000, 90},
                      {path(2), kDegraded, 10'000, 1'500, 15'000, 70},
                      {path(3), kUp, 30'000, 500, 0, 80},
                      {path(4), kUp, 40'000, 2'000, 5'000, 60},
                      {path(5), kDown, 1, 0, 0, 100}}});
  }
  picojson::value get(const std::string& target) { return api_.ask("GET /api/v1/" + target).json(); }
  // These members of an object, each followed by a space; "-" is null.
  static std::string members(const picojson::value& object, std::initializer_list<const char*> names) {
    std::string text;
    for (const char* name : names) text += json::text_of(object, name) + " ";
    return text;
  }
  std::string sources(const std::string& filter) {
    const picojson::value page = get("paths?" + filter);
    std::string text;
    for (const picojson::value& item : json::array_of(page, "items"))
      text += members(item, {"source_endpoint"});
    return text;
  }

  test::ApiNode api_;
  PolicyFields policy_{"P", true, "a", "b", PathPreference::kScore, {}, {}, {}};
};

TEST_F(PathsApi, APathShowsItsVerdict) {
  const auto summary = [&] {
    return members(get("paths?source_site=a").get("items").get(1),
                   {"source_site", "source_endpoint", "destination_site", "destination_endpoint", "status",
                    "latency_ms", "jitter_ms", "packet_loss_pct", "score", "since"});
  };
  EXPECT_EQ(summary(), "a a:2 b b:1 - - - - - - ");
  judge_paths();
  const int64_t since_ms = (*api_.node).store().base().stamp.wall_ms;
  EXPECT_EQ(summary(), "a a:2 b b:1 degraded 10 1.5 1.5 70 " + rfc3339(since_ms) + " ");
  EXPECT_EQ(sources("status=up"), "a:1 a:3 a:4 ");
  EXPECT_EQ(sources("status=down&destination_site=b"), "a:5 ");
  EXPECT_EQ(sources("status=up&source_site=b"), "");
  EXPECT_EQ(sources("destination_site=a"), "b:1 b:1 b:1 b:1 b:1 ");
}

TEST_F(PathsApi, SinceChangesWithTheStatusButNotWithTheFigures) {
  const auto since_after = [&](PathStatus status, uint32_t latency_us) {
    for (int i = 0; i < 10; ++i) api_.node.pass(std::chrono::milliseconds(200));
    write(VerdictsOp{{}, {{path(1), status, latency_us, 0, 0, 90}}});
    return json::text_of(get("paths/" + path_id(path(1))), "since");
  };
  const std::string first = since_after(kUp, 1'000);
  EXPECT_EQ(since_after(kUp, 9'000), first);
  EXPECT_NE(since_after(kDegraded, 9'000), first);
}

TEST_F(PathsApi, AFilteredListIsReadInFullPages) {
  judge_paths();
  using Pages = std::vector<std::string>;
  for (const auto& [filter, expected] :
       {std::pair<std::string, Pages>{"limit=4", {"a:1 a:2 a:3 a:4 ", "a:5 b:1 b:1 b:1 ", "b:1 b:1 "}},
        {"limit=2&status=up", {"a:1 a:3 ", "a:4 "}}}) {
    std::string query = filter;
    std::string cursor;
    for (const std::string& page : expected) {
      EXPECT_EQ(sources(query), page) << query;
      cursor = json::text_of(get("paths?" + query), "cursor");
      query.assign(filter).append("&cursor=").append(cursor);
    }
    EXPECT_EQ(cursor, "-") << filter;
  }
}

TEST_F(PathsApi, TheProbeKeyIsThatOfTheSitesGeneration) {
  const auto served_key = [&] {
    return sdwan::read_probe_key(api_.ask("GET /api/v1/sites/b/probe-key").body, "b");
  };
  EXPECT_EQ(served_key(), sdwan::probe_key("b", 1, api_.crypto));
  write(PutSiteOp{"b", false, {"B", {{"b:1", "lte", 0}}, 2}, {}});
  EXPECT_EQ(served_key(), sdwan::probe_key("b", 2, api_.crypto));
}

TEST_F(PathsApi, APolicySelectsTheBestPathWithinItsLimits) {
  using enum PathPreference;
  struct Case {
    PathPreference prefer;
    std::optional<uint32_t> latency_us, jitter_us, loss_ppm;
    int best;  // 0: none
  };
  const auto expect = [&](const Case& test_case) {
    write(PutPolicyOp{"p",
                      false,
                      {"P", true, "a", "b", test_case.prefer, test_case.latency_us, test_case.jitter_us,
                       test_case.loss_ppm},
                      {}});
    EXPECT_EQ(json::text_of(get("policies/p"), "selected_path"),
              test_case.best == 0 ? "-" : path_id(path(test_case.best)));
  };
  judge_paths();
  for (const Case& test_case : std::vector<Case>{{kScore, {}, {}, {}, 1},
                                                 {kLatency, {}, {}, {}, 2},
                                                 {kLoss, {}, {}, {}, 3},
                                                 {kCost, {}, {}, {}, 4},
                                                 {kScore, 20'000, 1'000, 10'000, 1},
                                                 {kScore, 19'999, {}, {}, 2},
                                                 {kScore, {}, 999, {}, 3},
                                                 {kScore, {}, {}, 9'999, 3},
                                                 {kScore, 19'999, 999, {}, 0}})
    expect(test_case);
  EXPECT_EQ(json::text_of(get("policies/back"), "selected_path"), "-");

  // Latency decides between equal scores, and the score between all other equals.
  write(VerdictsOp{{}, {{path(2), kUp, 10'000, 0, 0, 90}, {path(4), kUp, 10'000, 0, 0, 89}}});
  expect({kScore, {}, {}, {}, 2});
  write(VerdictsOp{{}, {{path(4), kUp, 10'000, 0, 0, 91}}});
  expect({kLatency, {}, {}, {}, 4});
  expect({kLoss, {}, {}, {}, 4});

  // The destination's line costs too.
  VerdictsOp back;
  for (const char* end : {"a:1", "a:4"}) back.paths.push_back({{"b", "b:1", "a", end}, kUp, 1, 1, 1, 50});
  write(back);
  write(PutPolicyOp{"back", false, {"Back", true, "b", "a", kCost, {}, {}, {}}, {}});
  EXPECT_EQ(json::text_of(get("policies/back"), "selected_path"), path_id(back.paths[1].key));
}

TEST_F(PathsApi, SitesAndTheSummaryFollowTheVerdicts) {
  const auto site = [&](const std::string& id) {
    const picojson::value view = get("sites/" + id);
    std::string text = members(view, {"status", "last_seen"});
    for (const picojson::value& line : json::array_of(view, "endpoints"))
      text += members(line, {"reachable"});
    return text;
  };
  const auto summary = [&] {
    const picojson::value all = get("metrics/summary");
    return members(all.get("sites"), {"total", "active", "degraded", "inactive"}) + "| " +
           members(all.get("endpoints"), {"total", "reachable"}) + "| " +
           members(all.get("paths"), {"total", "up", "degraded", "down", "unknown", "mean_latency_ms",
                                      "mean_packet_loss_pct", "mean_score"}) +
           "| " + json::text_of(all, "policies");
  };
  EXPECT_EQ(site("b"), "inactive - - ");
  EXPECT_EQ(summary(), "2 0 0 2 | 6 0 | 10 0 0 0 10 - - - | 2");
  judge_paths();
  write(VerdictsOp{{{"a", "a:1", false, 9'000}, {"a", "a:2", true, 8'000}, {"b", "b:1", true, 7'000}}, {}});
  EXPECT_EQ(site("a"), "degraded " + rfc3339(9'000) + " false true - - - ");
  EXPECT_EQ(site("b"), "active " + rfc3339(7'000) + " true ");
  EXPECT_EQ(summary(), "2 1 1 0 | 6 2 | 10 3 1 1 5 25 0.75 75 | 2");
}

// Two samples of every path, at the beginning of the time that is asked for.
struct TwoSamples : sdwan::Samples {
  std::optional<sdwan::Sample> latest(const EndpointKey&) const override { return {}; }
  std::optional<sdwan::Sample> latest(const PathKey&) const override { return {}; }
  std::vector<sdwan::Sample> since(const EndpointKey&, WallTime) const override { return {}; }
  std::vector<sdwan::Sample> since(const PathKey&, WallTime from) const override {
    return {{from, 12'500, 250, 25'000, 77, true}, {from, 0, 0, 1'000'000, 0, false}};
  }
  double interval_seconds() const override { return 1; }
  const PathKey* path_numbered(uint64_t) const override { return nullptr; }
};

TEST_F(PathsApi, SamplesAreShownForTheMinutesThatAreAskedFor) {
  const TwoSamples samples;
  static_cast<api::SdwanService&>(*api_.services().bundled).samples = &samples;
  const int64_t now_ms = (*api_.node).cluster_stamp(api_.node.now()).wall_ms;
  for (const auto& [query, minutes] : {std::pair{"", 10}, {"?minutes=1", 1}, {"?minutes=60", 60}}) {
    const picojson::value view = get("paths/" + path_id(path(1)) + "/metrics" + query).get("samples");
    EXPECT_EQ(members(view.get(0), {"at", "latency_ms", "jitter_ms", "packet_loss_pct", "score"}),
              rfc3339(now_ms - int64_t{minutes} * 60'000) + " 12.5 0.25 2.5 77 ");
    EXPECT_EQ(members(view.get(1), {"latency_ms", "jitter_ms", "packet_loss_pct"}), "- - 100 ");
  }
  static_cast<api::SdwanService&>(*api_.services().bundled).samples = nullptr;
}

// Otherwise clients that write all the time would keep verdicts out of the log.
TEST_F(PathsApi, ALeaderMayProposeVerdictsWhileWritesAreUnderWay) {
  api_.node.holds_writes = true;
  EXPECT_FALSE(api_.node.write(PutOp{"n", "k", {}, "", {}}));
  EXPECT_TRUE((*api_.node).knows_as_leader());
}

}  // namespace
}  // namespace patronus::api::paths_api_test
