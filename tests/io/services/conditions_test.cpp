// Headers that change the meaning of a request: each is obeyed or refused.
#include "io/node/operations/conditions.h"

#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "io/base/json/base64.h"
#include "io/node/operations/operations.h"
#include "io/services/endpoints.h"
#include "io/services/keys/batches.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::conditions_test {
namespace {

using Headers = std::vector<http::Header>;

http::Request request(http::Method method, Headers headers) {
  http::Request one;
  one.method = method;
  one.headers = std::move(headers);
  return one;
}

// The status of the refusal; 0 if the request is accepted.
int refusal(http::Method method, std::string_view path, Headers headers) {
  http::Request one = request(method, std::move(headers));
  one.target = path;
  for (path.remove_prefix(1); !path.empty();) {
    const size_t slash = std::min(path.find('/'), path.size());
    one.segments.emplace_back(path.substr(0, slash));
    path.remove_prefix(std::min(slash + 1, path.size()));
  }
  const auto response = refuse(find(endpoints(), one), one, false, {});
  return response ? response->status : 0;
}

constexpr const char* kKey = "/api/v1/state/app/key";

TEST(Headers, HeadersThatWouldChangeAWriteAreRefused) {
  for (const auto& [method, path] :
       {std::pair(http::Method::kPut, kKey), {http::Method::kPost, "/api/v1/state/app/batch"}}) {
    const auto status = [&, wanted = method, at = path](Headers headers) {
      return refusal(wanted, at, std::move(headers));
    };
    EXPECT_EQ(status({{"content-range", "bytes 4-9/10"}}), 400);
    EXPECT_EQ(status({{"content-encoding", "gzip"}}), 415);
    EXPECT_EQ(status({{"content-encoding", "identity, br"}}), 415);
    EXPECT_EQ(status({{"content-encoding", "identity"}}), 0);
    EXPECT_EQ(status({{"content-encoding", ""}}), 0);
    EXPECT_EQ(status({{"range", "bytes=4-"}}), 400);
    EXPECT_EQ(status({{"if-unmodified-since", "Sun, 06 Nov 1994 08:49:37 GMT"}}), 400);
    EXPECT_EQ(status({{"content-type", "a/b"}, {"content-type", "c/d"}}), 400);
    EXPECT_EQ(status({{"idempotency-key", "a"}, {"idempotency-key", "b"}}), 400);
    EXPECT_EQ(status({{"content-type", "a/b"}, {"if-modified-since", "x"}, {"x-content-range", "x"}}), 0);
  }
  EXPECT_EQ(refusal(http::Method::kGet, kKey, {{"range", "bytes=4-"}}), 0)
      << "a server may answer with the whole";
}

TEST(Headers, AnUnsupportedConditionIsRefused) {
  for (const char* name : {"if-match", "if-none-match"}) {
    const Headers headers{{name, "\"1\""}};
    for (const char* path : {kKey, "/api/v1/sites/s", "/api/v1/policies/p", "/api/v1/users/u"}) {
      EXPECT_EQ(refusal(http::Method::kPut, path, headers), 0);
      EXPECT_EQ(refusal(http::Method::kDelete, path, headers), 0);
    }
    for (const char* path : {"/api/v1/state/app/batch", "/api/v1/sites", "/api/v1/policies", "/api/v1/users",
                             "/api/v1/admin/drain"})
      EXPECT_EQ(refusal(http::Method::kPost, path, headers), 400);
    EXPECT_EQ(refusal(http::Method::kGet, kKey, headers), 0);
    EXPECT_EQ(refusal(http::Method::kGet, kKey, {{name, "one"}}), 400);
  }
}

// The expected revision, or the status of the refusal.
std::string expected(Headers headers) {
  const Checked<Expected> read = write_conditions(request(http::Method::kPut, std::move(headers)));
  if (!read.ok()) return "refused " + std::to_string(read.error().status);
  const Expected expected = *read;
  return expected ? std::to_string(expected->value) : "any";
}

TEST(WriteConditions, AreThoseOfTheLog) {
  EXPECT_EQ(expected({}), "any");
  EXPECT_EQ(expected({{"if-none-match", "*"}}), "0");
  EXPECT_EQ(expected({{"if-match", "\"17\""}}), "17");
  EXPECT_EQ(expected({{"if-match", "17"}}), "17");
  EXPECT_EQ(expected({{"if-match", "W/\"16\", \"17\""}}), "17") << "a weak tag never matches";
  EXPECT_EQ(expected({{"if-match", "W/\"17\""}}), "refused 412");
  for (const char* value : {"*", "\"0\"", "\"x\"", "\"1\", \"2\"", "newest", "", "-1", "\"\""})
    EXPECT_EQ(expected({{"if-match", value}}), "refused 400") << value;
  EXPECT_EQ(expected({{"if-match", "\"1\""}, {"if-match", "\"2\""}}), "refused 400") << "it is one list";
  EXPECT_EQ(expected({{"if-none-match", "\"1\""}}), "refused 400");
  EXPECT_EQ(expected({{"if-none-match", "*"}, {"if-match", "1"}}), "refused 400");
}

TEST(WriteConditions, AnOutdatedETagChangesNothing) {
  test::ApiNode api;
  api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "stored", false});
  const std::string site = api.ask("POST /api/v1/sites", R"({"name":"s","endpoints":[]})").text("id");
  EXPECT_EQ(api.ask(std::string("PUT ") + kKey, "x").status, 201);
  const std::pair<std::string, const char*> changes[] = {
      {"/api/v1/users/v", R"({"name":"W"})"},
      {"/api/v1/sites/" + site, R"({"name":"t","endpoints":[]})"},
      {kKey, "y"}};
  for (const auto& [path, body] : changes) {
    SCOPED_TRACE(path);
    const std::string outdated = "If-Match: " + api.ask("GET " + path).header("ETag") + "\r\n";
    EXPECT_EQ(api.ask("PUT " + path, body, outdated).status, 200);
    EXPECT_EQ(api.ask("PUT " + path, body, outdated).status, 412);
    EXPECT_EQ(api.ask("DELETE " + path, "", outdated).status, 412);
    const std::string newest = "If-Match: " + api.ask("GET " + path).header("ETag") + "\r\n";
    EXPECT_EQ(api.ask("DELETE " + path, "", newest).status, 204);
  }
}

int read_status(Headers headers, const std::string& etag = "\"5\"") {
  const auto validators = validators_of(request(http::Method::kGet, std::move(headers)));
  http::Response response;
  response.body = "value";
  response.headers = {{"Content-Type", "text/plain"}};
  if (!etag.empty()) response.headers.push_back({"ETag", etag});
  if (validators) apply_validators(*validators, {}, response);
  EXPECT_EQ(response.status == 304, response.body.empty());
  return response.status;
}

TEST(Validators, KnowWhatTheClientHas) {
  EXPECT_EQ(read_status({}), 200);
  EXPECT_EQ(read_status({{"if-none-match", "\"5\""}}), 304);
  EXPECT_EQ(read_status({{"if-none-match", "\"4\", W/\"5\""}}), 304) << "as a compressing proxy sends it";
  EXPECT_EQ(read_status({{"if-none-match", "\"4\""}, {"if-none-match", "\"5\""}}), 304);
  EXPECT_EQ(read_status({{"if-none-match", "*"}}), 304);
  EXPECT_EQ(read_status({{"if-none-match", "\"4\""}}), 200);
  EXPECT_EQ(read_status({{"if-match", "\"5\""}}), 200);
  EXPECT_EQ(read_status({{"if-match", "\"4\""}}), 412);
  EXPECT_EQ(read_status({{"if-match", "W/\"5\""}}), 412);
  EXPECT_EQ(read_status({{"if-match", "\"5\""}}, ""), 412);
}

int batch_status(const std::string& body) {
  std::vector<std::string> compares;
  const auto read = read_batch("app", body, compares);
  const auto* problem = read.if_error();
  return problem == nullptr ? 0 : problem->status;
}

// A batch can't create a key that no path can name, but it can remove one that an earlier version stored.
TEST(Keys, ABatchHasTheRulesOfPaths) {
  for (const char* key : {".", ".."}) {
    const std::string fields = R"("key":")" + std::string(key) + '"';
    EXPECT_EQ(batch_status(R"({"then":[{"op":"put","value":"x",)" + fields + "}]}"), 422);
    EXPECT_EQ(batch_status(R"({"then":[],"else":[{"op":"put","value":"x",)" + fields + "}]}"), 422);
    EXPECT_EQ(batch_status(R"({"then":[{"op":"delete",)" + fields + "}]}"), 0);
    EXPECT_EQ(batch_status(R"({"then":[{"op":"get",)" + fields + "}]}"), 0);
  }
  EXPECT_EQ(batch_status(R"({"then":[{"op":"put","value":"x","key":"..."}]})"), 0);
  EXPECT_EQ(batch_status(R"({"then":[{"op":"delete_prefix","key":""}]})"), 0);
}

TEST(Keys, NodesHaveIdsThatAPathCanName) {
  test::ApiNode api;
  for (const char* id : {".", ".."}) {
    const std::string body = R"({"address":"h:7443","id":")" + std::string(id) + R"("})";
    EXPECT_EQ(api.ask("POST /api/v1/cluster/nodes", body).status, 422);
  }
}

TEST(ContentTypes, FollowOneRuleForBatchesAndPaths) {
  test::ApiNode api;
  for (const char* type : {"text", "text/plain, text/html", "a b/c"}) {
    EXPECT_TRUE(content_type_fault(type)) << type;
    const std::string header = "Content-Type: " + std::string(type) + "\r\n";
    EXPECT_EQ(api.ask("PUT /api/v1/state/app/key", "x", header).status, 422) << type;
  }
  EXPECT_TRUE(content_type_fault("text/plain\x01"));
  EXPECT_FALSE(content_type_fault("text/plain; charset=utf-8"));
  EXPECT_TRUE(content_type_fault("a/" + std::string(limits::kContentTypeBytesMax, 'b')));
}

TEST(Cursors, SurviveAQuery) {
  const std::string key = "\xc2\xbe>?\xc3\xbf~";  // contains both special characters in either alphabet
  test::ApiNode api;
  const std::string place = "PUT /api/v1/state/app/";
  for (const char* escaped : {"%C2%BE%3E%3F%C3%BF~", "%C3%BF"})
    EXPECT_EQ(api.ask(place + escaped, "x", "Content-Type: text/plain\r\n").status, 201);
  const std::string next = api.ask("GET /api/v1/state/app?cursor=" + json::base64url_encode(key)).body;
  EXPECT_NE(next.find("\"key\":\"\xc3\xbf\""), std::string::npos) << next;
  EXPECT_EQ(next.find("\xc2\xbe"), std::string::npos) << "it was on the page before";
}

}  // namespace
}  // namespace patronus::api::conditions_test
