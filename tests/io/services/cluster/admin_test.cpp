// Requests of operators: for another leader, for a drain, and for the recovery of a lost cluster.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/raft/leader_record.h"
#include "io/node/operations/operations.h"
#include "io/protocols/auth/tokens/recovery_token.h"
#include "tests/io/services/api_node.h"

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
  return api.services().handle(*api.services().target_of(call.request).operation, call, api.node.now());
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

// Seed 23729: a new leader hasn't heard the others yet.
TEST(Drain, TheRefusalOfTheLastNodeIsRetryableWhileAVoterWasNeverHeard) {
  test::ApiNode api;
  api.status = status_of(*api.node, api.node.now());
  api.status->nodes.front().last_contact_ms = 0;
  NodeView other;
  other.id = "other";
  other.voter = true;
  api.status->nodes.push_back(other);
  for (const auto& [last_contact_ms, retryable] :
       {std::pair(std::optional<int64_t>(), "true"), {60'000, "false"}}) {
    api.status->nodes.back().last_contact_ms = last_contact_ms;
    const test::ApiAnswer refused = api.ask("POST /api/v1/admin/drain");
    EXPECT_EQ(refused.text("code"), "last_node");
    EXPECT_EQ(refused.text("retryable"), retryable);
  }
}

// The latest audit record, as "user action object (detail)".
std::string latest_record(test::ApiNode& api) {
  const AuditRecord& record = (*api.node).store().audit().rbegin()->second;
  return record.user + " " + record.action + " " + record.object + " (" + record.detail + ")";
}

TEST(Drain, IsAuditedIfItChangesTheNode) {
  test::ApiNode api;
  const std::string earlier = latest_record(api);
  EXPECT_EQ(api.ask("POST /api/v1/admin/undrain").status, 200);
  EXPECT_EQ(api.ask("POST /api/v1/admin/drain").status, 409);
  EXPECT_EQ(latest_record(api), earlier);
  EXPECT_EQ(api.ask("POST /api/v1/admin/drain?force=1").status, 200);
  EXPECT_EQ(latest_record(api), "u node.drain a ()");
  api.status = status_of(*api.node, api.node.now());
  api.status->draining = true;
  EXPECT_EQ(api.ask("POST /api/v1/admin/undrain").status, 200);
  EXPECT_EQ(latest_record(api), "u node.undrain a ()");
}

TEST(Drain, WorksIfItsRecordCannotBeWritten) {
  test::ApiNode api({}, true, protocol::kNewest, {}, test::LoneNode::held_at_previous());
  const std::string earlier = latest_record(api);
  EXPECT_EQ(api.ask("POST /api/v1/admin/drain?force=1").status, 200);
  EXPECT_EQ(latest_record(api), earlier);
  for (const Outcome outcome : {Outcome::kNoLeader, Outcome::kFull}) {
    api.fixed_result = refused(outcome);
    EXPECT_EQ(api.ask("POST /api/v1/admin/drain?force=1").status, 200);
  }
}

TEST(ForceElection, IsAuditedAsATransferOnlyIfTheNewLeaderConfirmsIt) {
  LeaderRecord forced;
  forced.leader = "c";
  forced.cause = LeaderCause::kForced;
  // The entry belongs to term 1. The node then elects itself in term 2.
  test::ApiNode api({}, true, protocol::kNewest, {},
                    {Entry{{}, {}, EntryKind::kLeader, {}, Blob(serialized(forced))}});
  const auto record_after = [&](const TransferResult& result) {
    api.fixed_result = result;
    (void)api.ask("POST /api/v1/admin/force-election");
    return latest_record(api);
  };
  const std::string earlier = latest_record(api);
  EXPECT_EQ(record_after({TransferFailure::kLagging, "b", "", Term{}}), earlier);
  EXPECT_EQ(record_after({std::nullopt, "b", "c", Term{1}}), "u leader.transfer c (from b)");
  EXPECT_TRUE(record_after({std::nullopt, "c", "a", Term{2}}).starts_with("u leader.request c "));
  EXPECT_TRUE(record_after({TransferFailure::kTimeout, "a", "", Term{}}).starts_with("u leader.request a "));
}

TEST(Recovery, NeedsTheTokenForThisNodeAndThisLogOfALostCluster) {
  test::ApiNode api;
  api.recovery = {ClusterId{{7, 8}},      Term{5}, Index{90}, Index{80}, 3, true, true, true, false,
                  std::chrono::seconds(9)};
  const std::string cluster = api.recovery.cluster_id.hex();
  const auto look = [&](const std::string& token) {
    return api.ask("GET /api/v1/admin/recovery", "", "Authorization: Recovery " + token + "\r\n");
  };
  const auto found = [&](const std::string& token, const std::string& id, const std::string& log) {
    return api
        .ask("POST /api/v1/admin/recovery", R"({"cluster_id":")" + id + "\"," + log + "}",
             "Authorization: Recovery " + token + "\r\n")
        .outcome();
  };
  const std::string looks = auth::recovery_token(cluster, api.crypto);
  const std::string founds = auth::founding_token(cluster, "a", 5, 90, api.crypto);
  const std::string log = R"("last_term":5,"last_index":90)";
  EXPECT_EQ(look(looks).json(),
            test::parsed_json(R"({"node":"a","committed_index":80,"voters":3,"voter":true,"lost":true,)"
                              R"("silence_ms":9000,"cluster_id":")" +
                              cluster + "\"," + log + "}"));
  EXPECT_EQ(look(founds).outcome(), "401 unauthorized");
  EXPECT_EQ(found(founds, cluster, log), "202");
  for (const std::string& other : {looks, auth::founding_token(cluster, "b", 5, 90, api.crypto),
                                   auth::founding_token(cluster, "a", 4, 90, api.crypto),
                                   auth::founding_token(cluster, "a", 5, 91, api.crypto)})
    EXPECT_EQ(found(other, cluster, log), "401 unauthorized");
  for (const char* other : {R"("last_term":4,"last_index":90)", R"("last_term":5,"last_index":89)"})
    EXPECT_EQ(found(founds, cluster, other), "409 log_changed");
  EXPECT_EQ(found(founds, ClusterId{{7, 9}}.hex(), log), "409 log_changed");
  api.recovery.is_settled = false;
  EXPECT_EQ(found(founds, cluster, log), "409 not_settled");
  api.recovery.is_lost = false;
  EXPECT_EQ(found(founds, cluster, log), "409 not_lost");
  EXPECT_EQ(look(looks).text("lost") + " " + look(looks).text("voter"), "false true");
  api.recovery.is_voter = false;
  EXPECT_EQ(look(looks).text("voter"), "false");
  api.recovery.cluster_id = {};
  EXPECT_EQ(look(looks).text("code"), "no_cluster");
}

}  // namespace
}  // namespace patronus::api::admin_test
