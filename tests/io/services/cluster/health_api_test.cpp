// Answers to health checks.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/api_node.h"

namespace patronus::api::health_test {
namespace {

Status healthy() {
  Status status;
  status.id = "a";
  status.role = "follower";
  status.ready = true;
  status.components = {{"wal", true, "", WallTime{}}, {"leader", true, "", WallTime{}}};
  return status;
}

struct Seen {
  int status = 0;
  std::string word;
  size_t components = 0;
};

// `check`: "ready", "live", or empty for /health itself.
Seen ask(const std::string& check, const Status& status, const std::string& query = {}) {
  test::ApiNode api;
  api.status = status;
  const test::ApiAnswer answer = api.ask("GET /health" + (check.empty() ? "" : "/" + check) + query);
  const picojson::value body = answer.json();
  const bool has_list = body.contains("components");
  return {answer.status, answer.text("status"),
          has_list ? body.get("components").get<picojson::array>().size() : 0};
}

TEST(Ready, IsForTheBalancer) {
  Status status = healthy();
  EXPECT_EQ(ask("ready", status).status, 200);
  EXPECT_EQ(ask("ready", status).word, "ready");
  status.components[1].ok = false;
  status.ready = false;
  EXPECT_EQ(ask("ready", status).status, 503);
  EXPECT_EQ(ask("ready", status).word, "unready");
  EXPECT_EQ(ask("ready", status, "?exclude=leader").status, 200);
}

TEST(Ready, DistinguishesDrainingFromFailing) {
  Status status = healthy();
  status.draining = true;
  status.ready = false;
  EXPECT_EQ(ask("ready", status).status, 404);
  EXPECT_EQ(ask("ready", status).word, "draining");
  EXPECT_EQ(ask("ready", status, "?verbose").components, 2U);
  // Also if another component fails: the node is about to exit, and clients that stay with it may finish.
  status.components[1].ok = false;
  EXPECT_EQ(ask("ready", status).status, 404);
  EXPECT_EQ(ask("ready", status, "?exclude=leader").status, 404);
}

TEST(Health, AnswersWhateverTheState) {
  Status status = healthy();
  EXPECT_EQ(ask("", status).word, "ok");
  status.ready = false;
  EXPECT_EQ(ask("", status).word, "degraded");
  status.draining = true;
  for (const char* route : {"", "live"}) EXPECT_EQ(ask(route, status).status, 200);
  EXPECT_EQ(ask("", status).word, "draining");
  EXPECT_EQ(ask("live", status).word, "live");
}

TEST(Health, NamesTheNodeAndItsLeader) {
  test::ApiNode api;
  api.status = healthy();
  api.status->term = Term{5};
  for (const std::string leader : {"", "b", "a"}) {
    const bool leads = leader == "a";
    api.status->leader = leader;
    api.status->role = leads ? "leader" : "follower";
    const std::string start = R"({"leader":)" + (leader.empty() ? "null" : '"' + leader + '"');
    EXPECT_EQ(api.ask("GET /health").json(),
              test::parsed_json(start + R"(,"status":"ok","node":"a","term":5,"version":"test","role":")" +
                                api.status->role + "\"}"));
    const test::ApiAnswer response = api.ask("GET /health/leader");
    EXPECT_EQ(response.status, leads ? 200 : 503);
    EXPECT_EQ(response.json(), test::parsed_json(start + R"(,"is_leader":)" + (leads ? "true}" : "false}")));
  }
  EXPECT_EQ(api.ask("GET /health/live").json(), test::parsed_json(R"({"status":"live","node":"a"})"));
}

TEST(Ready, ListsFailingComponentsAlsoIfTheyAreToleratedOrExcluded) {
  test::ApiNode api;
  api.status = healthy();
  api.status->components.push_back({"clock", false, "is wrong", WallTime{1'609'459'199'999}, true});
  api.status->components.push_back({"vote", false, "has none", WallTime{0}});
  EXPECT_EQ(api.ask("GET /health/ready").status, 503);
  const test::ApiAnswer response = api.ask("GET /health/ready?exclude=vote");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.json(), test::parsed_json(R"({"status":"ready","node":"a","components":[
      {"name":"clock","ok":false,"reason":"is wrong","since":"2020-12-31T23:59:59.999Z","tolerated":true},
      {"name":"vote","ok":false,"reason":"has none","since":"1970-01-01T00:00:00.000Z","excluded":true}]})"));
}

}  // namespace
}  // namespace patronus::api::health_test
