// Which value counts if both a node and its cluster have one.
#include "io/contract/settings/live_settings.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/contract/settings/config.h"

namespace patronus::live_settings_test {
namespace {

using namespace std::chrono_literals;

const std::string kOld = "00112233445566778899aabbccddeeff0123456789abcdef0123456789abcdef";
const std::string kNew = "ffeeddccbbaa998877665544332211000123456789abcdef0123456789abcdef";

LoadedConfig node_with(const std::map<std::string, std::string>& flags) {
  Sources sources;
  sources.flags = {{"NODE_ID", "a"}, {"LISTEN_PLAIN", "127.0.0.1:8081"}, {"CLUSTER_SECRET", kOld}};
  for (const auto& [name, value] : flags) sources.flags[name] = value;
  return make_config(sources);
}

TEST(LiveSettingsOfNode, ItsOwnValueWinsEvenIfItIsTheDefault) {
  const OwnSettings own = node_with({{"LOG_LEVEL", "info"}, {"PUBLIC_URL", ""}}).config.live;
  const ResolvedSettings resolved = resolve_settings(
      own, {{"log_level", "debug"}, {"public_url", "https://a.example"}, {"of_a_later_version", "1"}});
  EXPECT_EQ(resolved.values.log_level, "info");
  EXPECT_EQ(resolved.values.public_url, "https://a.example") << "an empty variable is not set";
  EXPECT_TRUE(resolved.ignored.empty());
}

TEST(LiveSettingsOfNode, AValueThatDoesNotFitItsOwnIsIgnored) {
  const OwnSettings own = node_with({{"HEARTBEAT_INTERVAL", "1s"}}).config.live;
  const ResolvedSettings resolved =
      resolve_settings(own, {{"election_timeout", "1s"}, {"session_idle", "1h"}});
  EXPECT_EQ(resolved.values.election_timeout, 5s);
  EXPECT_EQ(resolved.values.session_idle, 1h);
  ASSERT_EQ(resolved.ignored.size(), 1U);
  EXPECT_EQ(resolved.ignored[0].name, "election_timeout");
}

TEST(LiveSettingsOfNode, TheHeartbeatFollowsTheClustersTimeout) {
  EXPECT_EQ(resolve_settings({}, {{"election_timeout", "1s"}}).values.heartbeat_interval, 200ms);
}

TEST(LiveSettingsOfNode, FastFailoverShortensOnlyWhatIsNotSetExplicitly) {
  const auto with = [](SettingTexts cluster, const OwnSettings& own = {}) {
    cluster.emplace("failover", "fast");
    return resolve_settings(own, cluster).values.timeouts();
  };
  EXPECT_EQ(with({}), (Timeouts{150ms, 750ms, 5s}));
  EXPECT_EQ(with({{"failover", "standard"}}), (Timeouts{1s, 5s, 5s}));
  EXPECT_EQ(with({{"election_timeout", "2s"}}), (Timeouts{150ms, 2s, 2s}));
  EXPECT_EQ(with({{"heartbeat_interval", "50ms"}}), (Timeouts{50ms, 750ms, 5s}));
  EXPECT_EQ(with({{"heartbeat_interval", "400ms"}}), (Timeouts{400ms, 2s, 5s}));
  EXPECT_EQ(with({}, node_with({{"ELECTION_TIMEOUT", "5s"}}).config.live), (Timeouts{150ms, 5s, 5s}));
  EXPECT_EQ(with({{"failover", "standard"}}, node_with({{"FAILOVER", "fast"}}).config.live), with({}));
  EXPECT_EQ(with({}, node_with({{"FAILOVER", "Standard"}}).config.live), (Timeouts{1s, 5s, 5s}));
}

TEST(LiveSettingsOfNode, SecretsAreReadAsPeopleSaveThem) {
  const std::vector<std::string> both = parse_cluster_secrets(kOld + "\n" + kNew);
  ASSERT_EQ(both.size(), 2U);
  for (const std::string& text :
       {kOld + "\r\n" + kNew + "\r\n", kOld + ", " + kNew, "\n" + kOld + "\n\n" + kNew + "\n" + kNew})
    EXPECT_EQ(parse_cluster_secrets(text), both) << text;
  EXPECT_EQ(node_with({{"CLUSTER_SECRET", kOld + "\nshort"}}).errors.size(), 1U);
}

TEST(LiveSettingsOfNode, AReplicaKeepsAwayFromAVotersData) {
  const LoadedConfig loaded =
      node_with({{"ROLE", "Replica"}, {"DATA_DIR", "/data/x"}, {"PEERS", "b=127.0.0.1:7444"}});
  ASSERT_TRUE(loaded.errors.empty()) << loaded.errors[0];
  EXPECT_EQ(loaded.config.data_dir, "/data/x/replica");
  EXPECT_EQ(loaded.config.founding_nodes, 0U);
  EXPECT_EQ(node_with({{"ROLE", "replica"}}).errors.size(), 1U) << "it has no voters to follow";
  EXPECT_EQ(node_with({{"ROLE", "learner"}}).errors.size(), 1U);
  EXPECT_EQ(node_with({{"ZONE", "eu west"}}).errors.size(), 1U);
}

}  // namespace
}  // namespace patronus::live_settings_test
