// The session and the cluster secret open what helps in an outage, and nothing else.
#include <gtest/gtest.h>

#include <string>

#include "io/protocols/auth/tokens/recovery_token.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "tests/io/services/api_node.h"

namespace patronus::outage_access_test {
namespace {

class OutageAccess : public ::testing::Test {
 protected:
  int status(const std::string& line, const std::string& authorization) {
    return api_.ask(line, "", "Authorization: " + authorization + "\r\n").status;
  }
  std::string session(uint64_t generation) {
    return "Session " + auth::make_refresh_token({id_, generation}, api_.crypto);
  }

  test::ApiNode api_;
  std::string id_ = auth::new_id(api_.crypto);
};

TEST_F(OutageAccess, IsForDiagnosisAlone) {
  api_.write(OpenSessionOp{id_, "u", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  const std::string secret = "Recovery " + auth::recovery_token(test::LoneNode::kCluster.hex(), api_.crypto);
  for (const std::string& proof : {session(1), secret}) {
    for (const std::string path : {"status", "history", "findings", "nodes", "nodes/a"}) {
      EXPECT_EQ(status("GET /api/v1/cluster/" + path, proof), 200) << path;
      EXPECT_EQ(status("GET /api/v1/cluster/" + path, proof + "x"), 401) << path;
    }
    for (const char* line : {"GET /api/v1/users", "GET /api/v1/state", "DELETE /api/v1/cluster/nodes/a"})
      EXPECT_EQ(status(line, proof), 401) << line;
  }
}

TEST_F(OutageAccess, EndsWithTheSession) {
  EXPECT_EQ(status("GET /api/v1/cluster/nodes", session(1)), 401);
  api_.write(OpenSessionOp{id_, "u", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  api_.write(RefreshSessionOp{id_, 1, 0});
  EXPECT_EQ(status("GET /api/v1/cluster/nodes", session(1)), 200) << "the response may have been lost";
  api_.write(RefreshSessionOp{id_, 2, 0});
  EXPECT_EQ(status("GET /api/v1/cluster/nodes", session(1)), 401);
}

}  // namespace
}  // namespace patronus::outage_access_test
