// Requests for what a node has measured.
#include "io/services/history/queries.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/api_node.h"

namespace patronus::api::history_test {
namespace {

using history::Summary;

Checked<history::Query> understand(std::vector<http::QueryParam> query) {
  http::Request request;
  request.query = std::move(query);
  return history_query(request, 1'700'000'000'000);
}

TEST(HistoryQuery, TheDefaultIsTheLastHour) {
  const auto query = *understand({});
  EXPECT_EQ(query.to, 1'700'000'001);
  EXPECT_EQ(query.to - query.from, 3'600);
  EXPECT_EQ(query.step, 15);
}

TEST(HistoryQuery, ARangeHasBothEnds) {
  const auto query =
      *understand({{"from", "2023-11-01T00:00:00Z"}, {"to", "2023-11-02T00:00:00Z"}, {"points", "100"}});
  EXPECT_EQ(query.to - query.from, 86'400);
  EXPECT_EQ(query.step, 900);
}

TEST(HistoryQuery, WrongParametersAreRefused) {
  const std::vector<std::vector<http::QueryParam>> all{
      {{"from", "yesterday"}},
      {{"to", "1"}},
      {{"points", "0"}},
      {{"points", "1001"}},
      {{"points", "ten"}},
      {{"points", ""}},
      {{"from", "2023-11-02T00:00:00Z"}, {"to", "2023-11-01T00:00:00Z"}}};
  for (const auto& wrong : all)
    EXPECT_FALSE(understand(wrong).ok()) << wrong[0].name << "=" << wrong[0].value;
}

TEST(Timeseries, HasTheMeanAndTheWorstOfThisNodeAndTheOthers) {
  test::ApiNode api;
  api.past["node"] = {{60, {{1, 2, 9, 60}, Summary{}}}};
  api.past["peer/b"] = {{60, {{0, 50, 100, 60}}}};
  const std::string body = api.ask("GET /api/v1/metrics/timeseries?node=a").body;
  EXPECT_NE(body.find(R"("disk_ms":2.0,"max_disk_ms":9.0,"pause_ms":null,"max_pause_ms":null)"),
            std::string::npos)
      << body;
  EXPECT_NE(body.find(R"("others":[{"node":"b","samples":[{"at":"1970-01-01T00:01:00)"), std::string::npos)
      << body;
  EXPECT_NE(body.find(R"("reachable_pct":50)"), std::string::npos);
}

}  // namespace
}  // namespace patronus::api::history_test
