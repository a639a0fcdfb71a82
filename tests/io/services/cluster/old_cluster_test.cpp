// A cluster whose version is below the previous release's.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "io/services/endpoints.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::old_cluster_test {
namespace {

TEST(OldCluster, ServesOnlyLoginsStatusAndTheWayToAnUpgrade) {
  std::set<std::string> ids;
  for (const Endpoint& endpoint : endpoints()) {
    for (const Operation* operation : endpoint.operations) {
      const bool needs_login = operation->need != Need::kNobody && operation->need != Need::kAnybody;
      if (operation->since < protocol::kPrevious && needs_login &&
          !endpoint.path.starts_with("/api/v1/auth/"))
        ids.emplace(operation->id);
    }
  }
  EXPECT_EQ(ids,
            (std::set<std::string>{"findings", "finishUpgrade", "node", "nodes", "removeNode", "upgrade"}));
}

TEST(OldCluster, RefusesClientsAndSaysSoInItsStatus) {
  for (const protocol::Version version : {protocol::kOldest, protocol::Version{protocol::kPrevious - 1}}) {
    test::ApiNode api({}, true, version);
    for (const char* line :
         {"GET /api/v1/state/app/k", "PUT /api/v1/state/app/k", "GET /api/v1/sites", "GET /api/v1/users"})
      EXPECT_EQ(api.ask(line).outcome(), "503 upgrade_pending") << line;
    EXPECT_EQ(api.ask("GET /health/ready").status, 503);
    EXPECT_EQ(api.ask("GET /api/v1/cluster/status").text("writes"), "upgrade_pending");
    EXPECT_NE(api.ask("GET /api/v1/cluster/findings").body.find(R"("code":"upgrade_pending")"),
              std::string::npos);
    EXPECT_EQ(api.ask("GET /api/v1/cluster/upgrade").status, 200);
  }
  test::ApiNode api({}, true, protocol::kPrevious);
  EXPECT_EQ(api.ask("GET /api/v1/state/app/k").outcome(), "404 key_not_found");
}

}  // namespace
}  // namespace patronus::api::old_cluster_test
