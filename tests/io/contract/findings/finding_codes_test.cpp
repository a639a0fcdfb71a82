// Programs rely on the codes, so each problem must give exactly these findings.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/io/contract/findings/examined_nodes.h"

namespace patronus::findings::findings_test {
namespace {

using Codes = std::set<std::string>;  // severity, code and node

Codes codes_in(const std::vector<Finding>& found) {
  EXPECT_TRUE(std::ranges::is_sorted(found, std::greater(), &Finding::severity));
  Codes codes;
  for (const Finding& finding : found) {
    EXPECT_TRUE(!finding.text.empty() && finding.remedy.ends_with(finding.command)) << finding.code;
    codes.insert(parsed(contract::to_json(finding)).get("severity").to_str() + " " + finding.code +
                 (finding.node.empty() ? "" : " ") + finding.node);
  }
  return codes;
}

Codes codes_of(const std::vector<Examined>& all) { return codes_in(find(all)); }

// Only the leader n2 knows `of_n3` so far. All nodes report `of_cluster`.
std::vector<Examined> cluster(const std::string& of_n3 = "", const std::string& of_cluster = "") {
  const std::string more = R"(,"leader":"n2")" + of_cluster;
  const std::string first_two = member("n1") + "," + member("n2", R"(,"role":"leader")") + ",";
  return {node("n1", first_two + member("n3"), more), node("n2", first_two + member("n3", of_n3), more),
          node("n3", first_two + member("n3"), more)};
}

TEST(FindingCodes, OfWhatTheLeaderSaysAboutAMember) {
  const std::pair<const char*, const char*> cases[] = {
      {R"(,"healthy":false)", "warning silent n3"},     {R"(,"draining":true)", "warning drains n3"},
      {R"(,"log_room":"low")", "warning disk_full n3"}, {R"(,"log_room":"none")", "warning disk_full n3"},
      {R"(,"standing":"expected")", "ok expected n3"},  {R"(,"standing":"learner")", "ok no_vote n3"},
      {R"(,"standing":"joining")", "ok no_vote n3"},    {R"(,"role":"nonmember")", "warning other_disk n3"},
      {R"(,"version":"2")", "ok mixed_versions"},       {R"(,"voter":false)", "ok even_voters"}};
  for (const auto& [field, code] : cases) EXPECT_EQ(codes_of(cluster(field)), Codes{code});
}

TEST(FindingCodes, OfTheCluster) {
  EXPECT_EQ(codes_of(cluster("", R"(,"failure_tolerance":0)")), Codes{"warning no_spare"});
  EXPECT_EQ(codes_of(cluster("", R"(,"keyed_writes_refused_to":"bot")")),
            Codes{"warning keyed_writes_refused"});
  std::vector<Examined> all = cluster("", R"(,"healthy":false)");
  EXPECT_EQ(codes_of(all), Codes{"critical no_quorum"});
  all[2] = cluster("", R"(,"healthy":false,"writes":"disks_full")")[2];
  EXPECT_EQ(codes_of(all), Codes{"critical disks_full"});
  all = cluster();
  all[0] = cluster("", R"(,"cluster_id":"c2")")[0];
  EXPECT_EQ(codes_of(all), Codes{"critical several_clusters"});
  all[0] = cluster("", R"(,"cluster_id":null)")[0];
  EXPECT_EQ(codes_of(all), Codes{"warning no_cluster n1"});

  const auto with = [](const std::string& first, const std::string& others) {
    return codes_of(
        {node("n1", member("n1", first) + "," + member("n2", others) + "," + member("n3", others))});
  };
  EXPECT_EQ(with("", R"(,"voter":false)"), Codes{"ok one_voter"});
  EXPECT_EQ(with(R"(,"draining":true)", R"(,"draining":true)"),
            (Codes{"critical all_drain", "warning drains n1", "warning drains n2", "warning drains n3"}));
}

std::vector<contract::ComponentReport> failing(const std::string& name,
                                               const std::string& tolerated = "true") {
  return components(R"({"components":[{"ok":false,"reason":"r","name":")" + name + R"(","tolerated":)" +
                    tolerated + "}]}");
}

TEST(FindingCodes, OfWhatNodesSayAboutThemselves) {
  using All = std::vector<Examined>;
  const std::pair<void (*)(All&), Codes> cases[] = {
      {[](All& all) { all[0].report.certificate_ends = {22 * kDay}; }, {}},
      {[](All& all) { all[0].report.certificate_ends = {21 * kDay}; }, {"warning certificate_expires n1"}},
      {[](All& all) { all[0].report.certificate_ends = {0}; }, {"warning certificate_expires n1"}},
      {[](All& all) { all[0].report.certificate_ends = {-kDay}; }, {"warning certificate_expired n1"}},
      {[](All& all) { all[0].report.revocations_end = all[1].report.revocations_end = 21 * kDay; },
       {"warning revocations_expire"}},
      {[](All& all) { all[0].report.components = failing("wal", "false"); }, {"warning not_ready n1"}},
      {[](All& all) { all[0].report.components = failing("wal"); }, {"warning impaired n1"}},
      {[](All& all) { all[0].report.components = failing("clock"); }, {"warning clock n1"}},
      {[](All& all) { all[0].report.components = all[1].report.components = failing("identity"); },
       {"warning same_id"}},
      {[](All& all) { set_free_permille(all[0], 99); }, {"warning disk_fills n1"}},
      {[](All& all) { set_free_permille(all[0], 100); }, {}},
      {[](All& all) { all[0].report.backup_problem = "old"; }, {"warning backup n1"}},
      {[](All& all) { all[0].report.backup_problem = all[0].report.backup_advice = "denied"; },
       {"critical no_archive n1"}},
      {[](All& all) {
         all[0].report.backup_problem = all[0].report.backup_advice = "denied";
         all[1].report.uploads.emplace_back();
       },
       {"warning backup n1"}}};
  for (const auto& [change, codes] : cases) {
    All all = cluster();
    change(all);
    EXPECT_EQ(codes_of(all), codes);
  }
  All full = cluster(R"(,"log_room":"none")");
  set_free_permille(full[2], 0);
  EXPECT_EQ(codes_of(full), Codes{"warning disk_full n3"}) << "it is not also said to fill up";
}

TEST(FindingCodes, OfANodeThatDoesNotAnswer) {
  const auto with = [](const std::string& of_n3, bool certificate_expired) {
    std::vector<Examined> all = cluster(of_n3);
    all[2] = {};
    all[2].place = "n3:8443";
    all[2].member = "n3";
    all[2].certificate_expired = certificate_expired;
    return codes_of(all);
  };
  EXPECT_EQ(with("", false), Codes{"warning unreachable n3"});
  EXPECT_EQ(with(R"(,"healthy":false)", false), Codes{"warning silent n3"});
  EXPECT_EQ(with(R"(,"healthy":false)", true), Codes{"warning certificate_expired n3"});
}

TEST(FindingCodes, OfANodeThatKeepsCrashing) {
  const std::string restarts = R"(,"restarts":{"count":4,"period_seconds":25})";
  const std::string down = restarts + R"(,"healthy":false)";
  EXPECT_EQ(codes_of(cluster(restarts)), Codes{"warning restarts n3"});
  EXPECT_EQ(codes_of(cluster(down)), (Codes{"warning restarts n3", "warning silent n3"}));
  EXPECT_EQ(find(cluster(down)).front().code, "restarts") << "the cause comes first";
  EXPECT_TRUE(finds(find(cluster(restarts)), Severity::kWarning, "4 times within 25s", "journalctl"));
}

TEST(FindingCodes, OfAHealthyNodeWithoutAReport) {
  EXPECT_EQ(codes_of(cluster(R"(,"report_missing":true)")), Codes{"warning report_missing n3"});
  EXPECT_EQ(codes_of(cluster(R"(,"report_missing":true,"healthy":false)")), Codes{"warning silent n3"});
}

TEST(FindingCodes, OfLastingErrors) {
  std::vector<Examined> all = cluster();
  all[0].report.errors = {{"checkpoint_failing", "no space"}, {"of_a_later_release", "details"}};
  EXPECT_EQ(codes_of(all), (Codes{"warning checkpoint_failing n1", "warning of_a_later_release n1"}));
  set_free_permille(all[0], 1);
  EXPECT_EQ(codes_of(all), (Codes{"warning disk_fills n1", "warning of_a_later_release n1"}));
}

// ---- What doctor adds to the findings that the nodes have gathered.

Codes with_view_of(const std::vector<Examined>& client, const std::vector<Examined>& nodes) {
  return codes_in(with_client_view(find(nodes), client, 0));
}

TEST(ClientView, OneAddressShowsTheProblemsOfAllNodes) {
  std::vector<Examined> nodes = cluster();
  EXPECT_EQ(with_view_of({nodes[0]}, nodes), Codes{});
  set_free_permille(nodes[0], 1);
  set_free_permille(nodes[2], 1);
  EXPECT_EQ(with_view_of({nodes[0]}, nodes), (Codes{"warning disk_fills n1", "warning disk_fills n3"}));
  EXPECT_EQ(with_client_view(find(nodes), nodes, 0).size(), 2U) << "nothing is listed twice";
}

TEST(ClientView, AddsProblemsOfEndpoints) {
  const std::vector<Examined> nodes = cluster();
  Examined gone;
  gone.place = "https://elsewhere";
  EXPECT_EQ(with_view_of({nodes[0], gone}, nodes), Codes{"warning unreachable"});
  EXPECT_EQ(with_view_of({nodes[1], cluster("", R"(,"cluster_id":"c2")")[0]}, nodes),
            Codes{"critical several_clusters"});
}

TEST(ClientView, ExplainsWhyANodeIsSilent) {
  std::vector<Examined> client = cluster(R"(,"healthy":false)");
  const std::vector<Examined> nodes{client[1]};
  set_free_permille(client[2], 1);
  EXPECT_EQ(with_view_of(client, nodes), (Codes{"warning silent n3", "warning disk_fills n3"}));
  const std::vector<Finding> found = with_client_view(find(nodes), client, 0);
  EXPECT_TRUE(finds(found, Severity::kWarning, "n3 is running", "firewalls"));
  EXPECT_EQ(found.size(), 2U);
  client[2] = {};
  client[2].member = "n3";
  client[2].certificate_expired = true;
  EXPECT_EQ(with_view_of(client, nodes), Codes{"warning certificate_expired n3"});
}

TEST(ClientView, PrefersANodeWithALeaderToOneThatIsCutOff) {
  const std::vector<Examined> client{node("n3", kThree, R"(,"leader":null,"healthy":false)"),
                                     node("n2", kThree)};
  EXPECT_EQ(best_informed(client), &client[1]);
}

TEST(ClientView, WithoutAMajorityEachNodeSpeaksForItself) {
  std::vector<Examined> client = cluster("", R"(,"healthy":false)");
  const std::vector<Examined> nodes{client[1]};
  set_free_permille(client[0], 1);
  EXPECT_EQ(with_view_of(client, nodes), (Codes{"critical no_quorum", "warning disk_fills n1"}));
}

}  // namespace
}  // namespace patronus::findings::findings_test
