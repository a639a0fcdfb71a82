// What the simulator's model leaves out of the cluster's settings: spellings, mistakes, and the history's
// end.
#include <gtest/gtest.h>

#include <string>

#include "core/raft/quorum.h"
#include "io/services/cluster/records/placement.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::cluster_settings_api_test {
namespace {

using test::ApiAnswer;

class ClusterSettingsApi : public ::testing::Test {
 protected:
  ApiAnswer patch(const std::string& body) { return api_.ask("PATCH /api/v1/cluster/config", body); }
  ApiAnswer roll_back(size_t version) {
    return api_.ask("POST /api/v1/cluster/config/rollback", R"({"version":)" + std::to_string(version) + "}");
  }

  test::ApiNode api_;
};

TEST_F(ClusterSettingsApi, ValuesAreTakenAsPeopleWriteThem) {
  const ApiAnswer set = patch(
      R"({"public_url":" https://Dash.example.org:443/ ","app_hosts":["A.example.org","b.example.org"],)"
      R"("session_idle":3600,"log_level":"WARNING","quota_bytes":"64MiB"})");
  ASSERT_EQ(set.status, 200) << set.body;
  EXPECT_EQ(set.text("public_url"), "https://dash.example.org");
  EXPECT_EQ(set.text("app_hosts"), "a.example.org,b.example.org");
  EXPECT_EQ(set.text("session_idle"), "1h");
  EXPECT_EQ(set.text("log_level"), "warn");
  EXPECT_EQ(set.text("quota_bytes"), "67108864");
  EXPECT_EQ(api_.services().settings.values().application_hosts.size(), 2U);
  EXPECT_EQ(patch(set.body).text("version"), "1") << "what was read can be sent back, and changes nothing";
}

TEST_F(ClusterSettingsApi, ARepeatedConditionalChangeGetsItsStoredResult) {
  const std::string condition = "If-Match: " + patch(R"({"log_level":"warn"})").header("ETag") + "\r\n";
  const auto change = [&](const std::string& key) {
    return api_
        .ask("PATCH /api/v1/cluster/config", R"({"log_level":"debug"})",
             condition + "Idempotency-Key: " + key + "\r\n")
        .status;
  };
  EXPECT_EQ(change("one"), 200);
  EXPECT_EQ(change("one"), 200);
  EXPECT_EQ(change("another"), 412);
}

TEST_F(ClusterSettingsApi, OneInvalidValueChangesNothing) {
  for (const char* wrong :
       {R"("election_timeout":"1s","heartbeat_interval":"1s")", R"("app_hosts":"a.example.org")",
        R"("session_life":"1h")", R"("trusted_proxies":"10.0.0.0/33")", R"("leader_zone":"a b")",
        R"("probe_interval":true)", R"("quota_bytes":"much")", R"("zone":"a")"}) {
    const ApiAnswer refused = patch(R"({"log_level":"debug",)" + std::string(wrong) + "}");
    EXPECT_TRUE(refused.status == 400 || refused.status == 422) << wrong << refused.body;
    EXPECT_EQ(refused.body.find("PATRONUS_"), std::string::npos) << refused.body;
  }
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/config").text("version"), "0");
}

TEST_F(ClusterSettingsApi, TheHistoryKeepsTheLatestChanges) {
  for (size_t i = 1; i <= limits::kSettingsHistoryMax + 2; ++i)
    ASSERT_EQ(patch(R"({"leader_zone":"z)" + std::to_string(i) + "\"}").status, 200);
  EXPECT_EQ(roll_back(1).outcome(), "404 unknown_version");
  EXPECT_EQ(roll_back(2).text("leader_zone"), "z2");
}

TEST_F(ClusterSettingsApi, ABoundIsADurationAndNeverLinearizable) {
  EXPECT_EQ(api_.ask("GET /api/v1/state/n?max_staleness=1.5s").status, 200);
  EXPECT_EQ(api_.ask("GET /api/v1/state/n?max_staleness=soon").outcome(), "400 bad_parameter");
  EXPECT_EQ(api_.ask("GET /api/v1/state/n?max_staleness=1s&consistency=linearizable").outcome(),
            "400 bad_parameter");
}

TEST_F(ClusterSettingsApi, HaproxyGetsAWeightAsOneLine) {
  const auto line = [&] { return api_.output(api_.send("GET /health/weight?agent=1")); };
  EXPECT_EQ(line(), "up 100%\n");
  ASSERT_EQ(api_.ask("PUT /api/v1/cluster/nodes/a/weight", R"({"weight":5})").status, 200);
  EXPECT_EQ(line(), "up 5%\n");
  EXPECT_EQ(api_.ask("PUT /api/v1/cluster/nodes/a/weight", R"({"weight":0})").outcome(), "409 last_weight");
}

// A letter is the zone of a voter, and '-' none. Voters in capital letters are down.
std::string outlook_of(const std::string& voters) {
  Configuration configuration;
  Status status;
  status.writes = WriteService::kServed;
  for (const char zone : voters) {
    const std::string id = std::to_string(configuration.members.size()) + zone;
    configuration.members.push_back({id, Incarnation{1}, "", "", MemberState::kVoter});
    status.nodes.emplace_back().zone = zone == '-' ? "" : std::string(1, static_cast<char>(zone | 0x20));
  }
  const auto outcome_with = [&](const auto& survives) {
    const auto is_left = [&](const Member& member) {
      return survives(member) && (member.id.back() < 'A' || member.id.back() > 'Z');
    };
    return quorum::has_majority(configuration, is_left) ? IfLost::kContinues : IfLost::kStops;
  };
  fill_zones(configuration, outcome_with, status);
  std::string text = status.zone_tolerance ? std::to_string(*status.zone_tolerance) : "none";
  for (const ZoneView& zone : status.zones) text += zone.if_lost == IfLost::kStops ? " " + zone.name : "";
  return text;
}

TEST(ZoneOutlook, NamesTheZonesThatCannotBeLost) {
  EXPECT_EQ(outlook_of("---"), "none");
  EXPECT_EQ(outlook_of("abc"), "1");
  EXPECT_EQ(outlook_of("aab"), "0 a");
  EXPECT_EQ(outlook_of("aabbc"), "1");
  EXPECT_EQ(outlook_of("aabbC"), "0 a b");
  EXPECT_EQ(outlook_of("ab-"), "0 a b");
  EXPECT_EQ(outlook_of("abcde"), "2");
}

TEST_F(ClusterSettingsApi, ALoweredQuotaIsPutBackWithoutReportsOfMemory) {
  EXPECT_EQ(patch(R"({"quota_bytes":"20MiB"})").status, 200);
  EXPECT_EQ(patch(R"({"quota_bytes":"300MiB"})").outcome(), "409 memory_unknown");
  EXPECT_EQ(roll_back(0).status, 200);
  EXPECT_EQ(patch(R"({"quota_bytes":"385MiB"})").outcome(), "409 memory_unknown");
}

}  // namespace
}  // namespace patronus::api::cluster_settings_api_test
