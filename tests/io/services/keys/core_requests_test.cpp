// What the server asks of the node: everything that a request says must reach the node, or be refused.
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "io/contract/limits.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::core_requests_test {
namespace {

constexpr const char* kSite =
    R"({"name":"s","endpoints":[{"address":"192.0.2.1:7000","interface_type":"lte"}]})";
constexpr const char* kPolicy = R"({"name":"p","source_site":"s1","destination_site":"s2"})";

struct Request {
  std::string line;
  std::string body = {};
  UserRole role = UserRole::kOperator;  // that it needs
};

// Writes that may depend on a revision.
std::vector<Request> conditional_writes() {
  return {{"PUT /api/v1/state/app/k", "x"},
          {"DELETE /api/v1/state/app/k"},
          {"PUT /api/v1/sites/s", kSite},
          {"DELETE /api/v1/sites/s"},
          {"PUT /api/v1/policies/p", kPolicy},
          {"DELETE /api/v1/policies/p"},
          {"PUT /api/v1/users/u", R"({"name":"x"})", UserRole::kAdmin},
          {"DELETE /api/v1/users/u", "", UserRole::kAdmin}};
}

Request batch() { return {"POST /api/v1/state/app/batch", R"({"then":[]})"}; }

// Writes that may have an Idempotency-Key.
std::vector<Request> keyed_writes() {
  std::vector<Request> all = conditional_writes();
  all.insert(all.end(), {batch(),
                         {"POST /api/v1/sites", kSite},
                         {"POST /api/v1/policies", kPolicy},
                         {"PUT /api/v1/state/app/k?ttl_seconds=9", "x"},
                         {"PUT /api/v1/state/app/k"},
                         {"DELETE /api/v1/cluster/nodes/b", "", UserRole::kAdmin},
                         {"DELETE /api/v1/cluster/nodes/c", "", UserRole::kAdmin},
                         {"DELETE /api/v1/cluster/nodes/b?force=1", "", UserRole::kAdmin},
                         {"POST /api/v1/cluster/nodes", R"({"id":"b","address":"b:1"})", UserRole::kAdmin},
                         {"POST /api/v1/admin/reinit/b", "", UserRole::kAdmin}});
  return all;
}

// The revision that an operation demands; 0: there must be nothing yet.
template <typename Op>
std::optional<uint64_t> expected_revision(const Op& op) {
  if constexpr (requires { op.index(); }) {
    return std::visit([](const auto& alternative) { return expected_revision(alternative); }, op);
  } else if constexpr (requires { op.expected->value; }) {
    return op.expected ? std::optional(op.expected->value) : std::nullopt;
  } else {
    return std::nullopt;
  }
}

class CoreRequests : public ::testing::Test {
 protected:
  CoreRequests() { api_.fixed_result = refused(Outcome::kNoLeader); }

  // Throws if the server asks the node for something else, or for nothing.
  template <typename Kind = ClientWrite>
  const Kind& sent(const Request& request, const std::string& headers = {}) {
    api_.last_request.reset();
    (void)api_.ask(request.line, request.body, headers);
    const auto& submitted = std::get<Kind>(api_.last_request.value());
    if (!std::is_same_v<Kind, ClientTransfer>) {
      EXPECT_EQ(submitted.deadline, api_.node.now().mono + std::chrono::seconds(1)) << "the request timeout";
    }
    return submitted;
  }
  IdempotencyKey key_of(const Request& request, const std::string& headers = {}) {
    return sent(request, headers + "Idempotency-Key: a-key\r\n").idempotency.value();
  }

  test::ApiNode api_;
};

TEST_F(CoreRequests, ConditionsOfWritesAreObeyedOrRefused) {
  const std::pair<const char*, std::optional<uint64_t>> obeyed[] = {{"", {}},
                                                                    {"If-Match: \"7\"\r\n", 7},
                                                                    {"If-None-Match: *\r\n", 0},
                                                                    {"Content-Encoding: Identity\r\n", {}}};
  const std::pair<const char*, const char*> refusals[] = {
      {"If-Match: W/\"7\", W/\"8\"\r\n", "412 precondition_failed"},
      {"If-Match: *\r\n", "400 bad_header"},
      {"If-Match: 1x\r\n", "400 bad_header"},
      {"If-None-Match: \"7\"\r\n", "400 bad_header"},
      {"If-Unmodified-Since: Sun, 06 Nov 1994 08:49:37 GMT\r\n", "400 bad_header"},
      {"Range: bytes=0-1\r\n", "400 bad_header"},
      {"Content-Range: bytes 0-0/2\r\n", "400 bad_header"},
      {"Content-Encoding: gzip\r\n", "415 unsupported_content_coding"}};
  for (const Request& request : conditional_writes()) {
    SCOPED_TRACE(request.line);
    for (const auto& [headers, revision] : obeyed)
      EXPECT_EQ(expected_revision(sent(request, headers).op), revision) << headers;
    for (const auto& [headers, outcome] : refusals)
      EXPECT_EQ(api_.ask(request.line, request.body, headers).outcome(), outcome) << headers;
  }
}

TEST_F(CoreRequests, AnIdempotencyKeyStandsForOneRequestOfOneUser) {
  std::set<uint64_t> hashes;
  const auto expect_new_hash = [&](const Request& request, const std::string& headers) {
    SCOPED_TRACE(request.line + " " + headers + request.body);
    const IdempotencyKey key = key_of(request, headers);
    EXPECT_EQ(key.user + " " + key.key, "u a-key");
    EXPECT_EQ(key_of(request, headers).body_hash, key.body_hash);
    EXPECT_TRUE(hashes.insert(key.body_hash).second);
  };
  for (const Request& request : keyed_writes()) {
    expect_new_hash(request, "");
    if (!request.body.empty()) expect_new_hash({request.line, request.body + " "}, "");
  }
  for (const Request& request : conditional_writes()) {
    for (const char* headers : {"If-Match: \"7\"\r\n", "If-Match: \"8\"\r\n", "If-None-Match: *\r\n"})
      expect_new_hash(request, headers);
  }
  for (const char* headers : {"Content-Type: text/plain\r\n", "Content-Type: text/html\r\n"})
    expect_new_hash({"PUT /api/v1/state/app/k", "x"}, headers);
  {
    const test::MutantGuard mutant("kKeyOfSession");
    EXPECT_NE(key_of(batch()).user, "u");
  }
  const test::MutantGuard mutant("kKeyForAnyPath");
  EXPECT_EQ(key_of({"DELETE /api/v1/sites/s"}).body_hash, key_of({"DELETE /api/v1/policies/p"}).body_hash);
}

// The node checks session and role again when it applies the write.
TEST_F(CoreRequests, AWriteCarriesItsSessionTheRoleThatItNeedsAndItsRequestId) {
  std::vector<Request> writes = keyed_writes();
  writes.push_back({"POST /api/v1/keys/rotate", "", UserRole::kAdmin});
  writes.push_back({"POST /api/v1/tokens", R"({"name":"t","role":"viewer"})", UserRole::kAdmin});
  for (const Request& request : writes) {
    const ClientWrite& write = sent(request, "X-Request-Id: this-one\r\n");
    EXPECT_EQ(write.authority, (Authority{"s", "u", request.role})) << request.line;
    EXPECT_EQ(write.x_request_id, "this-one") << request.line;
  }
}

TEST_F(CoreRequests, AKeyIsWrittenAsTheRequestSays) {
  const std::string path = " /api/v1/state/app/a%20key";
  EXPECT_EQ(std::get<PutOp>(sent({"PUT" + path}).op),
            (PutOp{"app", "a key", {}, "application/octet-stream", std::nullopt, 0}));
  EXPECT_EQ(
      std::get<PutOp>(sent({"PUT" + path + "?ttl_seconds=90", "v"}, "Content-Type: text/x; a=b\r\n").op),
      (PutOp{"app", "a key", Blob("v"), "text/x; a=b", std::nullopt, 90'000}));
  EXPECT_EQ(std::get<DeleteOp>(sent({"DELETE" + path}).op), (DeleteOp{"app", "a key", std::nullopt}));
}

TEST_F(CoreRequests, ObjectsAndListsAreLinearizableByDefaultAndMeasurementsAreNot) {
  api_.fixed_result = ReadResult{};
  const auto expect_default = [&](const std::string& path, Consistency usual) {
    for (const auto& [query, consistency, revision] :
         {std::tuple{"", usual, 0U},
          {"?consistency=stale", Consistency::kStale, 0U},
          {"?consistency=linearizable&min_revision=17", Consistency::kLinearizable, 17U},
          {"?min_revision=18", usual, 18U}}) {
      const auto& read = sent<ClientRead>({"GET /api/v1/" + path + query});
      EXPECT_EQ(read.consistency, consistency) << path << query;
      EXPECT_EQ(read.min_revision, Index{revision}) << path << query;
    }
  };
  for (const char* path : {"state/app/k", "state/app", "sites/s", "sites/s/probe-key", "policies/p",
                           "paths/p", "sites", "policies", "paths", "audit"})
    expect_default(path, Consistency::kLinearizable);
  for (const char* path : {"paths/p/metrics", "metrics/summary", "cluster/history"})
    expect_default(path, Consistency::kStale);
}

TEST_F(CoreRequests, AListAsksTheCoreOnlyWhenItMayBeRead) {
  // The core would make all pages in one turn.
  EXPECT_TRUE(
      std::holds_alternative<ReachedQuery>(sent<ClientRead>({"GET /api/v1/state/app?limit=1000"}).query));
}

TEST_F(CoreRequests, AHandoverNamesWhoAskedForIt) {
  EXPECT_EQ(sent<ClientTransfer>({"POST /api/v1/admin/force-election"}).by, "user u");
}

}  // namespace
}  // namespace patronus::api::core_requests_test
