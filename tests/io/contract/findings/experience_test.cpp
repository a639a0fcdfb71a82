// Findings from what the clients of all nodes have experienced.
#include "io/contract/cluster/experience.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/io/contract/findings/examined_nodes.h"

namespace patronus::findings::findings_test {
namespace {

std::vector<Finding> find_with_clients(const std::string& clients, const std::string& members = kThree) {
  return find(
      {node("n1", members, R"(,"state_bytes":96,"state_quota_bytes":100,"clients":{)" + clients + "}")});
}

TEST(Experience, RefusedWritesFillTheQuotaBelowItsThreshold) {
  EXPECT_EQ(find_with_clients("").at(0).code, "quota_fills");
  const Finding full = find_with_clients(R"("refused_writes":[{"scope":"cluster","count":7}])").at(0);
  EXPECT_EQ(full.code, "quota_full");
  EXPECT_EQ(full.severity, Severity::kWarning);
}

TEST(Experience, SlowWritesNameTheirCause) {
  EXPECT_TRUE(finds(find_with_clients(R"("slow_writes":{"replication_ms":120})"), Severity::kOk, "network",
                    "--network"));
  EXPECT_TRUE(finds(find_with_clients(R"("slow_writes":{"execution_ms":600})"), Severity::kWarning, "scripts",
                    "app top"));
  EXPECT_TRUE(finds(find_with_clients(R"("slow_writes":{"waiting_ms":600})"), Severity::kWarning, "queue",
                    "app top"));
  EXPECT_FALSE(finds(find_with_clients(R"("slow_writes":{"waiting_ms":60})"), Severity::kOk, "slow", ""));
  const std::string with_slow_disk =
      member("n1", R"(,"slow_disk":true)") + "," + member("n2") + "," + member("n3");
  EXPECT_FALSE(finds(find_with_clients(R"("slow_writes":{"disk_ms":600})", with_slow_disk),
                     Severity::kWarning, "queue", ""));
}

TEST(Experience, ALeaderThatKeepsStallingIsAdvice) {
  EXPECT_EQ(find({node("n1", kThree, R"(,"leader_timeouts":4)")}).at(0).code, "leader_timeouts");
}

TEST(Experience, OfSeveralNodesAddsUp) {
  const contract::ClientExperience first{.writes = {{.requests = 1, .disk_ms = 8}},
                                         .old_tokens = {{"shop", 2}}};
  contract::ClientExperience sum{.writes = {{.requests = 3, .disk_ms = 4}},
                                 .old_tokens = {{"blog", 1}, {"shop", 1}}};
  sum.add(first);
  EXPECT_EQ(sum.writes.value().disk_ms, 5);
  EXPECT_EQ(sum.old_tokens.at(1).count, 3U);
}

}  // namespace
}  // namespace patronus::findings::findings_test
