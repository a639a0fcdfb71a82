// The steps that replace the CA: their order, whom they wait for, and what the cluster signs with meanwhile.
#include <gtest/gtest.h>

#include <string>

#include "io/services/authority/authority_change.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/records/balancer_records.h"
#include "tests/io/services/api_node.h"
#include "tests/io/services/cluster/fake_issuer.h"

namespace patronus::api::authority_steps_test {
namespace {

ServiceOptions with_authority() {
  ServiceOptions options;
  options.joins = test::join_settings();
  return options;
}

class AuthoritySteps : public ::testing::Test {
 protected:
  AuthoritySteps() {
    api_.node.write(missing_authority(api_.services().cluster.joins, state(), api_.crypto).value());
  }

  const Store& state() { return (*api_.node).store(); }
  StoredAuthority stored() { return stored_authority(state()).value(); }
  std::string take(const std::string& step, const std::string& more = "", const std::string& roots = "next") {
    const std::string body =
        R"({"node_authority":"signer","step":")" + step + R"(","authorities":")" + roots + '"' + more + "}";
    return api_.ask("POST /api/v1/cluster/authority", body).outcome();
  }
  void let_the_node_follow() { api_.figures.authority_step = authority_change(state()).value().revision; }

  test::ApiNode api_{with_authority()};
};

TEST_F(AuthoritySteps, EachWaitsForTheMembers) {
  EXPECT_EQ(take("reissue"), "409 wrong_step");
  EXPECT_EQ(take("trust"), "200");
  EXPECT_EQ(stored().roots, "roots\nnext");
  EXPECT_EQ(stored().certificate, "authority\n");
  EXPECT_EQ(take("reissue", R"(,"force":true)"), "409 step_incomplete");
  let_the_node_follow();
  EXPECT_EQ(take("trust"), "200") << "it may be repeated";
  EXPECT_EQ(take("drop"), "409 wrong_step");
  EXPECT_EQ(take("reissue", "", "another"), "409 wrong_step");
  EXPECT_EQ(take("reissue"), "200");
  EXPECT_EQ(stored().certificate, "signer");
  EXPECT_EQ(take("trust", "", "another"), "409 wrong_step");
  EXPECT_EQ(take("drop"), "409 step_incomplete");
  let_the_node_follow();
  EXPECT_EQ(take("drop"), "200");
  EXPECT_EQ(stored().roots, "next");
  let_the_node_follow();
  EXPECT_EQ(take("done"), "200");
  EXPECT_FALSE(unfinished_authority_change(state()));
}

TEST_F(AuthoritySteps, ALoadBalancerIsLeftBehindOnlyByForce) {
  const BatchStep step{StepKind::kPut, std::string(kBalancerPrefix) + "front",
                       Blob(serialized(StoredBalancer{})), ""};
  api_.node.write(BatchOp{std::string(kJoinNamespace), {}, {step}, {}});
  EXPECT_EQ(take("trust"), "200");
  let_the_node_follow();
  EXPECT_EQ(take("reissue"), "409 step_incomplete");
  EXPECT_EQ(take("reissue", R"(,"force":true)"), "200");
}

TEST_F(AuthoritySteps, TheFilesOfTheOldAuthorityDoNotBringItBack) {
  EXPECT_EQ(take("trust"), "200");
  let_the_node_follow();
  EXPECT_EQ(take("reissue"), "200");
  JoinSettings restarted = test::join_settings();
  EXPECT_FALSE(missing_authority(restarted, state(), api_.crypto));
}

}  // namespace
}  // namespace patronus::api::authority_steps_test
