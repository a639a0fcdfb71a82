// Requests for another leader: what they may say, and what each refusal is called.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "io/api/operations.h"
#include "tests/io/api/api_node.h"

namespace patronus::api::admin_test {
namespace {

// Begins the request as the HTTP server does.
Step force_election(test::ApiNode& api, const std::string& body) {
  Call call;
  call.request.method = http::Method::kPost;
  call.request.target = "/api/v1/admin/force-election";
  call.request.segments = {"api", "v1", "admin", "force-election"};
  call.request.headers = {{"content-type", "application/json"}};
  call.request.body = body;
  call.caller = Caller{"u", "s", UserRole::kOperator};
  return find(call.request).operation->handler(api.services(), call, api.node.now());
}

TEST(ForceElection, AcceptsATargetOrNone) {
  test::ApiNode api;
  for (const auto& [body, target] :
       {std::pair("", ""), std::pair("{}", ""), std::pair(R"({"target":null})", ""),
        std::pair(R"({"target":"n2"})", "n2")}) {
    const Step step = force_election(api, body);
    ASSERT_TRUE(std::holds_alternative<ChangeLeader>(step)) << body;
    EXPECT_EQ(std::get<ChangeLeader>(step).transfer.target, target);
  }
}

TEST(ForceElection, SaysWhatIsWrongWithABody) {
  test::ApiNode api;
  for (const auto& [body, status] :
       {std::pair("{", 400), std::pair("[]", 400), std::pair(R"({"target":7})", 400),
        std::pair(R"({"node":"n2"})", 400), std::pair(R"({"target":"a b"})", 422),
        std::pair(R"({"target":""})", 422)}) {
    const Step step = force_election(api, body);
    ASSERT_TRUE(std::holds_alternative<Problem>(step)) << body;
    EXPECT_EQ(std::get<Problem>(step).status, status) << body;
  }
}

TEST(ForceElection, EachRefusalHasItsOwnCode) {
  test::ApiNode api;
  std::set<std::string_view> codes;
  for (uint8_t why = 1; why <= static_cast<uint8_t>(TransferFailure::kBusy); ++why) {
    TransferResult result;
    result.failure = static_cast<TransferFailure>(why);
    const Step begun = force_election(api, R"({"target":"n2"})");
    const Step ended = std::get<ChangeLeader>(begun).then(result, api.node.now());
    const auto& problem = std::get<Problem>(ended);
    const bool here = why > static_cast<uint8_t>(TransferFailure::kNobody);
    EXPECT_EQ(problem.status, result.failure == TransferFailure::kUnknownNode ? 404 : here ? 503 : 409);
    codes.insert(problem.code);
  }
  EXPECT_EQ(codes.size(), static_cast<size_t>(TransferFailure::kBusy));
}

// Seed 23729: a new leader hasn't heard the others yet.
TEST(Drain, TheRefusalOfTheLastNodeIsRetryableWhileAVoterWasNeverHeard) {
  test::ApiNode api;
  api.status = status_of(*api.node, api.node.now());
  api.status->nodes.front().last_contact_ms = 0;
  NodeView other;
  other.id = "other";
  other.voter = true;
  api.status->nodes.push_back(other);
  for (const auto& [last_contact_ms, retryable] : {std::pair(-1, "true"), std::pair(60'000, "false")}) {
    api.status->nodes.back().last_contact_ms = last_contact_ms;
    const test::ApiAnswer refused = api.ask("POST /api/v1/admin/drain");
    EXPECT_EQ(refused.text("code"), "last_node");
    EXPECT_EQ(refused.text("retryable"), retryable);
  }
}

}  // namespace
}  // namespace patronus::api::admin_test
