// The routes, metrics and findings that show what applications do, and who may see what of it.
#include "io/contract/applications/activity.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <tuple>
#include <vector>

#include "io/contract/codec.h"
#include "io/contract/findings/findings.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::activity_test {
namespace {

using test::ApiAnswer;

class ApplicationActivity : public ::testing::Test {
 protected:
  static std::string bearer(const ApiAnswer& made) {
    EXPECT_EQ(made.status, 201) << made.body;
    return "Authorization: Bearer " + made.text("token") + "\r\n";
  }
  std::string add(const std::string& name, const std::string& more = {}) {
    return bearer(api_.ask("POST /api/v1/applications", R"({"name":")" + name + "\"" + more + "}"));
  }
  std::string add_viewer() {
    api_.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "stored", false});
    api_.write(OpenSessionOp{"vs", "v", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
    return "Authorization: Bearer " + api_.token_of("v", "vs", "viewer") + "\r\n";
  }
  template <typename Body>
  Body get(const std::string& path, const std::string& headers = {}) {
    const ApiAnswer response = api_.ask("GET /api/v1" + path, "", headers);
    EXPECT_EQ(response.status, 200) << response.body;
    return contract::from_json<Body>(response.body);
  }
  int status(const std::string& line, const std::string& headers, size_t bytes = 0) {
    return api_.ask(line, std::string(bytes, 'v'), headers).status;
  }
  std::string names(const std::string& headers = {}) {
    std::string all;
    for (const contract::ActivityRow& row : get<contract::ActivitySummary>("/activity", headers).items)
      all += row.name + " ";
    return all;
  }

  test::ApiNode api_;
  std::string shop_ = add("shop", R"(,"etcd":true)");
  std::string blog_ = add("blog");
};

TEST_F(ApplicationActivity, CountsRequestsOfHttpAndEtcd) {
  EXPECT_EQ(names(), "");
  ASSERT_EQ(status("PUT /api/v1/state/shop/cart", shop_, 100), 201);
  ASSERT_EQ(status("GET /api/v1/state/shop/cart", shop_), 200);
  ASSERT_EQ(status("GET /api/v1/state/shop/none", shop_), 404);
  ASSERT_EQ(status("GET /api/v1/state/blog/k", shop_), 403);
  ASSERT_EQ(api_.ask("POST /v3/kv/range", R"({"key":"Y2FydA=="})", shop_).status, 200);
  api_.pass(limits::kActivityPeriod);
  const auto body = get<contract::ApplicationActivity>("/applications/shop/activity", shop_);
  const contract::ActivityFigures& recent = body.recent;
  EXPECT_EQ(std::tuple(recent.requests, recent.errors, recent.hits, recent.misses), std::tuple(5, 1, 1, 1));
  EXPECT_EQ(recent.work_percent, 100);
  EXPECT_EQ(body.nodes, std::vector<NodeId>{"a"});
  ASSERT_EQ(body.buckets.size(), limits::kActivityPeriods);
  EXPECT_EQ(body.buckets.rbegin()[1].requests, 5U);
  EXPECT_EQ(body.buckets.rbegin()[1].requests_per_second, 0.5);
  EXPECT_EQ(body.buckets.back().time.unix_ms - body.buckets.front().time.unix_ms, 890'000);
  ASSERT_EQ(body.commands.size(), 3U);
  EXPECT_EQ(std::tuple(body.commands[0].calls, body.commands[0].errors), std::tuple(3, 1));
  EXPECT_EQ(body.commands[2].protocol + " " + body.commands[2].command, "etcd etcdRange");
  ASSERT_EQ(body.busiest_keys.size(), 2U);
  EXPECT_EQ(std::tuple(body.busiest_keys[0].key, body.busiest_keys[0].requests), std::tuple("cart", 3));
}

TEST_F(ApplicationActivity, ListsClientsByTheAddressBehindATrustedProxy) {
  api_.remote.ip = "127.0.0.1";
  for (const char* address : {"192.0.2.1", "192.0.2.2", "192.0.2.2"})
    ASSERT_EQ(status("GET /api/v1/state/shop/k", shop_ + "X-Forwarded-For: " + address + "\r\n"), 404);
  const auto clients = get<contract::ApplicationClients>("/applications/shop/clients?limit=2");
  EXPECT_EQ(clients.total, 3U);
  ASSERT_EQ(clients.items.size(), 2U);
  EXPECT_EQ(clients.items[0].address, "192.0.2.1");
  EXPECT_EQ(std::tuple(clients.sources.at(0).address, clients.sources.at(0).connections),
            std::tuple("192.0.2.2", 2));
  for (const std::string limit : {"0", "1001", "x"})
    EXPECT_EQ(status("GET /api/v1/applications/shop/clients?limit=" + limit, ""), 400) << limit;
  EXPECT_EQ(status("GET /api/v1/applications/none/clients", ""), 404);
}

TEST_F(ApplicationActivity, OnlyReadersSeeKeysAndNoApplicationSeesAnother) {
  ASSERT_EQ(status("PUT /api/v1/state/shop/session%5C1", shop_, limits::kSlowBytes), 201);
  ASSERT_EQ(status("PUT /api/v1/state/blog/k", blog_, 1), 201);
  const std::string unlimited =
      bearer(api_.ask("POST /api/v1/tokens", R"({"name":"cron","role":"operator"})"));
  ASSERT_EQ(status("GET /api/v1/state/other/k", unlimited), 404);
  const std::string viewer = add_viewer();
  EXPECT_EQ(names(viewer), "shop blog token:cron ");
  EXPECT_EQ(names(blog_), "blog ");
  for (const std::string route : {"activity", "clients", "slow"}) {
    const std::string line = "GET /api/v1/applications/shop/" + route;
    EXPECT_EQ(status(line, blog_), 403) << route;
    EXPECT_EQ(status(line, unlimited), route == "activity" ? 200 : 403) << route;
    const ApiAnswer response = api_.ask(line, "", viewer);
    EXPECT_EQ(response.status, 200) << route;
    EXPECT_EQ(response.body.find("session"), std::string::npos) << response.body;
  }
  EXPECT_TRUE(get<contract::ApplicationActivity>("/applications/shop/activity", viewer).keys_hidden);
  EXPECT_EQ(get<contract::SlowCommands>("/applications/shop/slow", viewer).items.at(0).bytes,
            limits::kSlowBytes);
  EXPECT_EQ(get<contract::SlowCommands>("/applications/shop/slow", shop_).items.at(0).arguments,
            std::vector<std::string>{"session\\x5c1"});
  const std::string metrics = api_.ask("GET /metrics").body;
  EXPECT_NE(metrics.find("\npatronus_application_slow_requests_total{application=\"shop\"} 1\n"),
            std::string::npos);
  for (const char* hidden : {"session\\", "cron"})
    EXPECT_EQ(metrics.find(hidden), std::string::npos) << hidden;
}

TEST_F(ApplicationActivity, ANewApplicationInheritsNothingFromARemovedOne) {
  ASSERT_EQ(status("PUT /api/v1/state/blog/secret", blog_, limits::kSlowBytes), 201);
  ASSERT_EQ(status("DELETE /api/v1/applications/blog", ""), 200);
  api_.pass(std::chrono::milliseconds(100));
  const std::string next = add("blog");
  EXPECT_TRUE(get<contract::SlowCommands>("/applications/blog/slow", next).items.empty());
  const auto body = get<contract::ApplicationActivity>("/applications/blog/activity", next);
  EXPECT_TRUE(body.busiest_keys.empty() && body.commands.empty());
  EXPECT_EQ(get<contract::ApplicationClients>("/applications/blog/clients", next).total, 0U);
}

TEST_F(ApplicationActivity, AFullApplicationHasOneFindingAndAFullCacheHasNone) {
  const std::string jobs = add("jobs", R"(,"redis":true,"quota_bytes":1000)");
  const std::string cache = add("cache", R"(,"redis":true,"quota_bytes":1000,"eviction":"oldest")");
  for (const char* ns : {"jobs", "jobs-7"})
    ASSERT_EQ(status(std::string("PUT /api/v1/state/") + ns + "/k", jobs, 270), 201);
  for (const char* key : {"a", "b", "c"})
    ASSERT_EQ(status(std::string("PUT /api/v1/state/cache-1/") + key, cache, 750), 201);
  std::string texts;
  for (const findings::Finding& finding : get<findings::FindingList>("/cluster/findings").findings)
    texts += finding.code.ends_with("_fills") ? finding.code + ": " + finding.command : "";
  EXPECT_EQ(texts, "application_fills: patronusctl app set jobs --quota 1MiB");
  EXPECT_EQ(get<contract::ApplicationActivity>("/applications/cache/activity").recent.evictions, 2U);
  EXPECT_EQ(api_.ask("GET /metrics").body.find("namespace_quota_bytes{name=\"cache"), std::string::npos);
}

TEST_F(ApplicationActivity, MetricsHaveOnlyTheBusiestOfManyApplications) {
  for (size_t i = 0; i <= limits::kMeasuredApplications; ++i) {
    const std::string name = "app" + std::to_string(i);
    ASSERT_EQ(status("GET /api/v1/state/" + name + "/k", add(name)), 404);
  }
  ASSERT_EQ(status("PUT /api/v1/state/shop/k", shop_, 10'000), 201);
  const std::string metrics = api_.ask("GET /metrics").body;
  for (const std::string family :
       {"\npatronus_application_requests_total{", "\npatronus_application_bytes{"}) {
    size_t series = 0;
    for (size_t at = metrics.find(family); at != std::string::npos; at = metrics.find(family, at + 1))
      ++series;
    EXPECT_EQ(series, limits::kMeasuredApplications) << family;
    EXPECT_NE(metrics.find(family + "application=\"shop\""), std::string::npos) << family;
  }
}

}  // namespace
}  // namespace patronus::api::activity_test
