// Requests find their operations by the paths and methods in the table.
#include "io/node/operations/operations.h"
#include "io/services/endpoints.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

namespace patronus::api::operations_test {
namespace {

http::Request request(http::Method method, std::string_view path) {
  http::Request request;
  request.method = method;
  request.target = path;
  request.ends_with_slash = path.size() > 1 && path.ends_with('/');
  for (path.remove_prefix(1); !path.empty();) {
    const size_t slash = std::min(path.find('/'), path.size());
    request.segments.emplace_back(path.substr(0, slash));
    path.remove_prefix(std::min(slash + 1, path.size()));
  }
  return request;
}

std::string id_of(const http::Request& request) {
  const Target target = find(endpoints(), request);
  return target.operation == nullptr ? "none" : std::string(target.operation->id);
}

TEST(Operations, SomePathsHaveAnotherName) {
  for (const char* name : {"metrics", "events"}) {
    const std::string id = id_of(request(http::Method::kGet, std::string("/ws/") + name));
    EXPECT_NE(id, "none");
    EXPECT_EQ(id, id_of(request(http::Method::kGet, std::string("/api/v1/ws/") + name)));
  }
  EXPECT_EQ(find(endpoints(), request(http::Method::kPost, "/v3beta/kv/put")).path(), "/v3/kv/put");
}

TEST(Operations, ASlashAtTheEndIsIgnoredWhereNoNameCanBeMissing) {
  EXPECT_EQ(id_of(request(http::Method::kGet, "/health/")), "health");
  EXPECT_EQ(id_of(request(http::Method::kGet, "/api/v1/cluster/status/")), "clusterStatus");
  for (const char* path :
       {"/metrics/", "/api/v1/auth/sessions/", "/api/v1/state/app/", "/api/v1/state/app/folder/"}) {
    const http::Request asked = request(http::Method::kDelete, path);
    EXPECT_EQ(refuse(find(endpoints(), asked), asked, false, {}).value().problem, "bad_target") << path;
  }
}

TEST(Operations, EachPathLeadsToItsOperations) {
  std::set<std::string_view> ids;
  for (const Endpoint& endpoint : endpoints()) {
    std::string path(endpoint.path);
    for (size_t at = path.find('{'); at != std::string::npos; at = path.find('{'))
      path.replace(at, path.find('}') - at + 1, "anything");
    for (const Operation* operation : endpoint.operations) {
      EXPECT_EQ(find(endpoints(), request(operation->method, path)).operation, operation) << path;
      EXPECT_TRUE(ids.insert(operation->id).second) << operation->id << " is not unique";
      EXPECT_NE(operation->handler.run, nullptr) << operation->id;
    }
    EXPECT_EQ(find(endpoints(), request(http::Method::kGet, path + "/more/than/that")).endpoint, nullptr)
        << path;
  }
  for (const char* path : {"/api/v1", "/nothing"})
    EXPECT_EQ(find(endpoints(), request(http::Method::kGet, path)).endpoint, nullptr);
}

TEST(Operations, OtherMethodsAreRefused) {
  const http::Request patch = request(http::Method::kPatch, "/api/v1/sites/s");
  const std::optional<http::Response> refused = refuse(find(endpoints(), patch), patch, false, {});
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->status, 405);
  EXPECT_EQ(refused->headers.back().value, "GET, HEAD, PUT, DELETE");
  EXPECT_EQ(id_of(request(http::Method::kHead, "/api/v1/sites/s")), "site");
  EXPECT_EQ(id_of(request(http::Method::kHead, "/_patronus/login")), "none") << "it would use up a code";
}

TEST(Operations, KeysMayHaveTheNamesOfPaths) {
  const std::string batch = "/api/v1/state/app/batch";
  EXPECT_EQ(id_of(request(http::Method::kPost, batch)), "batch");
  EXPECT_EQ(id_of(request(http::Method::kPut, batch)), "putKey");
  EXPECT_EQ(find(endpoints(), request(http::Method::kPatch, batch)).path(),
            "/api/v1/state/{namespace}/{key}");
  const std::string watch = "/api/v1/state/app/watch";
  EXPECT_EQ(id_of(request(http::Method::kGet, watch)), "watchKeys");
  EXPECT_EQ(id_of(request(http::Method::kPut, watch)), "putKey");
  http::Request escaped = request(http::Method::kGet, watch);
  escaped.target = "/api/v1/state/app/%77atch";
  EXPECT_EQ(id_of(escaped), "getKey");
  EXPECT_EQ(id_of(request(http::Method::kPost, "/api/v1/state/watch")), "watchLists");
  EXPECT_EQ(id_of(request(http::Method::kGet, "/api/v1/state/watch")), "listKeys");
}

TEST(Operations, MetricsHaveOneSpelling) {
  http::Request metrics = request(http::Method::kGet, "/metrics");
  for (const char* target : {"/metrics", "/metrics?node=a"}) {
    metrics.target = target;
    EXPECT_EQ(id_of(metrics), "metrics") << target;
  }
  for (const char* target : {"/%6detrics", "/metric%73?node=a", "//metrics", "/metrics/", "/./metrics"}) {
    metrics.target = target;
    EXPECT_EQ(find(endpoints(), metrics).endpoint, nullptr) << target;
  }
  metrics.target = "/metrics";
  metrics.method = http::Method::kPost;
  EXPECT_EQ(find(endpoints(), metrics).path(), "/metrics") << "405, not 404";
}

TEST(Operations, UnknownParametersAreRefused) {
  http::Request list = request(http::Method::kGet, "/api/v1/sites");
  const Operation& operation = *find(endpoints(), list).operation;
  list.query = {{"limit", "1"}, {"name", "x"}};
  EXPECT_FALSE(parameter_fault(operation, list));
  list.query.push_back({"limit", "2"});
  EXPECT_EQ(parameter_fault(operation, list)->detail, "parameter 'limit' is specified more than once");
  list.query = {{"nmae", "x"}};
  EXPECT_EQ(parameter_fault(operation, list)->detail,
            "unknown parameter 'nmae'; valid parameters: consistency, min_revision, max_staleness, limit, "
            "cursor, name, find, tag, status, address, sort");
}

}  // namespace
}  // namespace patronus::api::operations_test
