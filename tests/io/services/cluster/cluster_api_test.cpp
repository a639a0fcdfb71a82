// What a node says about its cluster, and where it sends clients.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "io/contract/limits.h"
#include "io/services/cluster/status/cluster.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::cluster_api_test {
namespace {

using namespace std::chrono_literals;
using test::ApiAnswer;
using test::parsed_json;

constexpr const char* kStatus = "GET /api/v1/cluster/status";

// A cluster that is well. All numbers differ, so that no field can stand for another.
Status two_nodes() {
  Status status;
  status.id = "a";
  status.cluster_id = test::LoneNode::kCluster;
  status.leader = "b";
  status.leader_address = "b:8443";
  status.term = Term{5};
  status.commit = Index{200};
  status.applied = Index{190};
  status.quorum = 4;
  status.failure_tolerance = 3;
  status.state_bytes = 8'000;
  status.state_quota_bytes = 9'000;
  status.writes = WriteService::kServed;
  status.protocol = 2;
  status.cluster_version = 1;
  status.nodes = {{.id = "a",
                   .address = "a:7443",
                   .role = "follower",
                   .voter = true,
                   .state = "voter",
                   .healthy = true,
                   .last_contact_ms = 0,
                   .applied = Index{10},
                   .lag_entries = 20,
                   .version = "v1",
                   .if_lost = IfLost::kNoSpare},
                  {.id = "b",
                   .address = "b:7443",
                   .role = "leader",
                   .voter = true,
                   .state = "voter",
                   .healthy = true,
                   .last_contact_ms = 7,
                   .applied = Index{11},
                   .lag_entries = 21,
                   .version = "v2",
                   .room = LogSpace::kPlenty,
                   .if_lost = IfLost::kContinues}};
  return status;
}

class ClusterApi : public ::testing::Test {
 protected:
  test::ApiNode api_;
  Status& status_ = api_.status.emplace(two_nodes());
};

TEST_F(ClusterApi, TheStatusShowsNodesAndFiguresOnlyAfterALogin) {
  const std::string nodes =
      R"("nodes":[{"id":"a","address":"a:7443","role":"follower","voter":true,"standing":"voter","healthy":true,
      "last_contact_ms":0,"applied_index":10,"lag_entries":20,"version":"v1","draining":false,
      "zone":null,"weight":100,"log_room":"unknown","if_lost":"no_spare"},
      {"id":"b","address":"b:7443","role":"leader","voter":true,"standing":"voter","healthy":true,
      "last_contact_ms":7,"applied_index":11,"lag_entries":21,"version":"v2","draining":false,
      "zone":null,"weight":100,"log_room":"plenty","if_lost":"continues"}]})";
  const std::string open = R"({"cluster_id":")" + status_.cluster_id.hex() +
                           R"(","leader":"b","healthy":true,"degraded":false,"writes":"served","term":5)";
  EXPECT_EQ(
      api_.ask(kStatus).json(),
      parsed_json(open + R"(,"protocol":2,"cluster_version":1,"state_bytes":8000,"state_quota_bytes":9000,
                        "memory_needed_bytes":872415232,"zone_tolerance":null,
                        "network":[{"node":"a","links":[]}],"clients":{},
                        "quorum":4,"failure_tolerance":3,"commit_index":200,"applied_index":190,)" +
                  nodes));
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/nodes").json(), parsed_json(R"({"leader":"b","term":5,)" + nodes));
  api_.token.clear();
  EXPECT_EQ(api_.ask(kStatus).json(), parsed_json(open + "}"));
}

TEST_F(ClusterApi, TheStatusShowsWhatIsUnusual) {
  status_.cluster_id = {};
  status_.leader.clear();
  status_.writes = WriteService::kNoLeader;
  status_.waits_for = "other nodes";
  status_.needs_admin = status_.is_version_held = true;
  status_.responses_refused_to = "somebody";
  status_.nodes = {{.id = "c",
                    .address = "c:1",
                    .role = "expected",
                    .state = "joining",
                    .draining = true,
                    .room = LogSpace::kLow}};
  const ApiAnswer full = api_.ask(kStatus);
  EXPECT_EQ(full.text("upgrade_held"), "true");
  EXPECT_EQ(full.text("keyed_writes_refused_to"), "somebody");
  EXPECT_EQ(full.json().get("nodes").get(0),
            parsed_json(R"({"id":"c","address":"c:1","role":"expected","voter":false,"standing":"joining",
                        "healthy":false,"last_contact_ms":null,"applied_index":0,"lag_entries":0,"version":"",
                        "draining":true,"zone":null,"weight":100,"log_room":"low","if_lost":"stops"})"));
  status_.nodes[0].room = LogSpace::kNone;
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/nodes/c").text("log_room"), "none");
  api_.token.clear();
  for (const auto& [writes, name] : {std::pair{WriteService::kNoLeader, "no_leader"},
                                     {WriteService::kNoQuorum, "no_quorum"},
                                     {WriteService::kDisksFull, "disks_full"}}) {
    status_.writes = writes;
    EXPECT_EQ(api_.ask(kStatus).json(),
              parsed_json(R"({"cluster_id":null,"leader":null,"healthy":false,"degraded":true,"term":5,
                          "waits_for":"other nodes","needs_admin":true,"writes":")" +
                          std::string(name) + "\"}"));
  }
}

TEST_F(ClusterApi, AnySingleFaultDegradesTheCluster) {
  const auto degraded_if = [&](auto& field, auto value) {
    const auto usual = std::exchange(field, value);
    const std::string degraded = api_.ask(kStatus).text("degraded");
    field = usual;
    return degraded == "true";
  };
  NodeView& node = status_.nodes[1];
  EXPECT_TRUE(degraded_if(status_.writes, WriteService::kNoQuorum));
  EXPECT_TRUE(degraded_if(status_.state_bytes, status_.state_quota_bytes));
  EXPECT_TRUE(degraded_if(status_.failure_tolerance, 0U));
  EXPECT_TRUE(degraded_if(node.healthy, false));
  EXPECT_TRUE(degraded_if(node.draining, true));
  for (const LogSpace room : {LogSpace::kLow, LogSpace::kNone}) EXPECT_TRUE(degraded_if(node.room, room));
  for (const char* state : {"learner", "joining"}) EXPECT_TRUE(degraded_if(node.state, state));
  for (const char* state : {"leaving", "expected"}) EXPECT_FALSE(degraded_if(node.state, state));
  node.voter = false;
  EXPECT_FALSE(degraded_if(status_.failure_tolerance, 0U)) << "a single voter can't have a spare";
}

TEST_F(ClusterApi, TheReportOfAnotherNodeCountsForAWhile) {
  const auto report = [&] {
    return api_.ask("GET /api/v1/cluster/nodes/b").json().get("report").serialize();
  };
  const auto report_after = [&](const std::string& text, Duration age) {
    api_.services().cluster.reports.heard("b", text, api_.node.now().mono - age);
    return report();
  };
  EXPECT_EQ(report(), "null");
  EXPECT_EQ(report_after(R"({"said":1})", limits::kNodeReportValid + 1ms), "null");
  EXPECT_EQ(report_after(R"({"said":2})", limits::kNodeReportValid), R"({"said":2})");
  EXPECT_EQ(report_after(R"({"said":3})", 0ms), R"({"said":3})");
  api_.services().cluster.reports.heard("a", R"({"zone":"heard"})", api_.node.now().mono);
  EXPECT_EQ(all_reports(api_.services().cluster, api_.node.now()).at("a").zone, "")
      << "a node knows its own state better";
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/nodes/z").outcome(), "404 unknown_node");
}

TEST_F(ClusterApi, AFollowerRedirectsAClientThatAsksForTheLeader) {
  EXPECT_EQ(status_of(*api_.node, api_.node.now()).leader_address, "a:8443") << "the address for clients";
  api_.fixed_result = refused(Outcome::kNotFound);
  std::string scheme = "http://";
  for (const auto& [line, body] :
       {std::pair<std::string, std::string>{"DELETE /api/v1/state/app/k?redirect=1", ""},
        {"POST /api/v1/sites?redirect=1", R"({"name":"s","endpoints":[]})"},
        {"DELETE /api/v1/cluster/nodes/b?force=1&redirect=1", ""},
        {"POST /api/v1/admin/force-election?redirect=1", R"({"target":"z"})"}}) {
    SCOPED_TRACE(line);
    status_ = two_nodes();
    api_.known_leader = "b";
    const ApiAnswer response = api_.ask(line, body);
    EXPECT_EQ(response.status, 307);
    EXPECT_EQ(response.header("Location"), scheme + "b:8443" + line.substr(line.find('/')));
    status_.leader_address.clear();
    EXPECT_EQ(api_.ask(line, body).outcome(), "503 no_leader");
    api_.known_leader = status_.leader = "a";
    EXPECT_EQ(api_.ask(line, body).status, 404) << "the leader handles it";
    api_.services().redirect_scheme = scheme = "https://";
  }
}

TEST_F(ClusterApi, ANodeDrainsOnlyIfAnotherOneServesOrTheOperatorInsists) {
  const picojson::value drains = parsed_json(R"({"node":"a","draining":true,"until":"undrain or restart"})");
  EXPECT_EQ(api_.ask("POST /api/v1/admin/drain").json(), drains);
  for (bool NodeView::* const flag : {&NodeView::voter, &NodeView::healthy, &NodeView::draining}) {
    status_ = two_nodes();
    status_.nodes[1].*flag = !(status_.nodes[1].*flag);
    EXPECT_EQ(api_.ask("POST /api/v1/admin/drain").outcome(), "409 last_node");
  }
  EXPECT_EQ(api_.ask("POST /api/v1/admin/drain?force=1").json(), drains);
  status_.draining = true;
  EXPECT_EQ(api_.ask("POST /api/v1/admin/drain").json(), drains) << "it drains already";
  EXPECT_EQ(api_.ask("POST /api/v1/admin/undrain").json(), parsed_json(R"({"node":"a","draining":false})"));
  EXPECT_EQ(api_.drains, (std::vector<std::string>{"on user u", "on user u", "on user u", "off user u"}));
  api_.may_drain = false;
  for (const char* line : {"POST /api/v1/admin/drain?force=1", "POST /api/v1/admin/undrain"})
    EXPECT_EQ(api_.ask(line).outcome(), "409 stopping");
}

TEST_F(ClusterApi, ADrainingNodeClosesConnectionsAndBeginsNoWatch) {
  for (const bool drains : {true, false}) {
    api_.dispatcher().set_draining(drains);
    EXPECT_EQ(api_.ask("GET /health/live").header("Connection"), drains ? "close" : "");
    EXPECT_EQ(api_.ask("GET /api/v1/state/app/watch").outcome(), drains ? "503 busy" : "200");
  }
}

TEST_F(ClusterApi, TheLatestListOfRevokedCertificatesIsPublic) {
  for (const char* list : {"the first list", "a second list"}) {
    api_.services().cluster.revocations = list;
    const ApiAnswer response = api_.ask("GET /pki/ca.crl");
    EXPECT_EQ(response.body, list);
    EXPECT_EQ(response.header("Content-Type"), "application/pkix-crl");
    EXPECT_EQ(response.header("Cache-Control"), "public, max-age=300");
  }
  api_.services().cluster.revocations.clear();
  EXPECT_EQ(api_.ask("GET /pki/ca.crl").outcome(), "404 no_revocation_list");
}

}  // namespace
}  // namespace patronus::api::cluster_api_test
