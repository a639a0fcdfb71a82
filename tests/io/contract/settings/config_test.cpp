// Configuration: which source has priority, and one clear error line for each mistake.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/base/values/duration.h"
#include "io/contract/settings/config.h"

namespace patronus::config_test {
namespace {

using namespace std::chrono_literals;

// The smallest valid configuration.
Sources good() {
  Sources sources;
  sources.flags = {{"NODE_ID", "a"},
                   {"LISTEN_PLAIN", "127.0.0.1:8081"},
                   {"CLUSTER_SECRET", "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"}};
  return sources;
}

Sources with(const std::string& name, const std::string& value) {
  Sources sources = good();
  sources.flags[name] = value;
  return sources;
}

// The only error line for a wrong value. It must name the variable, the value and what would be valid.
std::string complaint(const std::string& name, const std::string& value) {
  const LoadedConfig loaded = make_config(with(name, value));
  EXPECT_EQ(loaded.errors.size(), 1U) << name << "='" << value << "'";
  if (loaded.errors.empty()) return "";
  const std::string& line = loaded.errors[0];
  EXPECT_TRUE(line.starts_with("PATRONUS_" + name + "='" + value + "' ")) << line;
  EXPECT_NE(line.find("; "), std::string::npos) << "it does not say what would do: " << line;
  EXPECT_EQ(line.find('\n'), std::string::npos) << line;
  return line;
}

Config config_of(const Sources& sources) {
  const LoadedConfig loaded = make_config(sources);
  EXPECT_TRUE(loaded.errors.empty()) << loaded.errors[0];
  return loaded.config;
}

TEST(Config, HasTheDocumentedDefaults) {
  const Config config = config_of(good());
  EXPECT_EQ(config.peer_address, (Address{"127.0.0.1", 7443}));
  EXPECT_TRUE(config.peers.empty());
  EXPECT_EQ(config.founding_nodes, 1U);
  EXPECT_TRUE(config.auto_join);
  EXPECT_EQ(config.data_dir, "/data/raft");
  EXPECT_EQ(config.live.values.election_timeout, 5s);
  EXPECT_EQ(config.live.values.heartbeat_interval, 1s);
  EXPECT_EQ(config.request_timeout, 10s);
  EXPECT_EQ(config.live.values.log_level, "info");
  EXPECT_EQ(config.leader_priority, 0);
  EXPECT_EQ(config_of(with("LEADER_PRIORITY", "100")).leader_priority, 100);
}

TEST(Config, FlagBeforeEnvironmentBeforeFileBeforeDefault) {
  Sources sources = good();
  EXPECT_EQ(config_of(sources).live.values.log_level, "info");
  sources.file["LOG_LEVEL"] = "debug";
  EXPECT_EQ(config_of(sources).live.values.log_level, "debug");
  sources.environment["LOG_LEVEL"] = "warn";
  EXPECT_EQ(config_of(sources).live.values.log_level, "warn");
  sources.flags["LOG_LEVEL"] = "error";
  EXPECT_EQ(config_of(sources).live.values.log_level, "error");
}

TEST(Config, TheHostNameIsTheLastResortForTheNodesName) {
  Sources sources = good();
  sources.host_name = "pod-0";
  EXPECT_EQ(config_of(sources).node_id, "a");
  sources.flags.erase("NODE_ID");
  EXPECT_EQ(config_of(sources).node_id, "pod-0");
}

TEST(Config, EveryWrongValueGivesOneLine) {
  for (const char* value : {"", "a b", "a:1", ".", ".."}) complaint("NODE_ID", value);
  for (const char* value : {"", ":", "127.0.0.1", "127.0.0.1:0", "127.0.0.1:65536", "127.0.0.1:x"}) {
    complaint("LISTEN_PLAIN", value);
  }
  for (const char* value : {"nowhere", "127.0.0.1:-1"}) complaint("PEER_ADDR", value);
  complaint("DATA_DIR", "");
  for (const char* value : {"/", "/data/"}) complaint("DB_PATH", value);
  for (const char* value : {"", "x", "999ms", "25h"}) complaint("DB_CHECK_INTERVAL", value);
  for (const char* value : {"", "loud"}) complaint("LOG_LEVEL", value);
  for (const char* value : {"", "soon", "5 x", "-5", "49ms", "61s"}) complaint("ELECTION_TIMEOUT", value);
  for (const char* value : {"", "x", "0", "1001ms"}) complaint("HEARTBEAT_INTERVAL", value);
  for (const char* value : {"", "x", "9ms", "301s", "1h"}) complaint("REQUEST_TIMEOUT", value);
  for (const char* value : {"2", "-1", "all"}) complaint("FOUNDING_NODES", value);
  for (const char* value : {"", "high", "-1", "101", "1.5", "300"}) complaint("LEADER_PRIORITY", value);
  for (const char* value : {"b", "b=", "=c:1", "b=c:1,b=d:1", "c:1,c:1", "b c=d:1", "dns:", "dns:cluster",
                            "dns::1", "dns:10.0.0.1:7443", "dns:[::1]:7443", "dns:nodes:7443,b=c:1",
                            "b=c:1,dns:nodes:7443", "dns:a:1,dns:b:1"}) {
    complaint("PEERS", value);
  }
}

TEST(Config, TheVersionCanBeHeldBack) {
  EXPECT_EQ(config_of(good()).protocol_max, protocol::kNewest);
  EXPECT_EQ(config_of(with("PROTOCOL_MAX", "4")).protocol_max, 4);
  EXPECT_EQ(config_of(with("PROTOCOL_MAX", "200")).protocol_max, protocol::kNewest);
  for (const char* value : {"0", "3", "-1", "4.0", "new"}) complaint("PROTOCOL_MAX", value);
}

TEST(Config, TheDatabaseIsBesideTheDataOrWhereItIsWanted) {
  Sources sources = good();
  sources.flags.erase("DATA_DIR");
  EXPECT_EQ(config_of(sources).database_path, "/data/dashboard.db");
  sources.flags["DATA_DIR"] = "/var/lib/patronus";
  EXPECT_EQ(config_of(sources).database_path, "/var/lib/patronus/dashboard.db");
  sources.flags["DB_PATH"] = "/srv/tables.db";
  EXPECT_EQ(config_of(sources).database_path, "/srv/tables.db");
  for (const char* none : {"off", ""}) {
    sources.flags["DB_PATH"] = none;
    EXPECT_EQ(config_of(sources).database_path, "");
  }
}

// So the operator can fix all mistakes at once, and not one for each restart.
TEST(Config, SeveralWrongValuesGiveALineEach) {
  Sources sources = good();
  sources.flags["LOG_LEVEL"] = "loud";
  sources.flags["PEERS"] = "b";
  sources.flags["DATA_DIR"] = "";
  sources.flags["ELECTION_TIMEOUT"] = "soon";
  sources.flags["REQUEST_TIMEOUT"] = "late";
  EXPECT_EQ(make_config(sources).errors.size(), 5U);
}

TEST(Config, AMissingListenAddressIsSaid) {
  Sources sources = good();
  sources.flags.erase("LISTEN_PLAIN");
  const LoadedConfig loaded = make_config(sources);
  ASSERT_EQ(loaded.errors.size(), 1U);
  EXPECT_TRUE(loaded.errors[0].starts_with("PATRONUS_LISTEN_PLAIN='' is not set")) << loaded.errors[0];
}

// Without TLS, only loopback addresses are allowed.
TEST(Config, OnlyLoopbackIsServed) {
  for (const char* address : {"127.0.0.1:1", "127.9.8.7:1", "[::1]:1", "localhost:1"}) {
    EXPECT_EQ(config_of(with("LISTEN_PLAIN", address)).listen_plain, parse_address(address)) << address;
  }
  for (const char* address : {"0.0.0.0:1", "10.0.0.1:1", "[::]:1", "example.org:1", "128.0.0.1:1"}) {
    EXPECT_NE(complaint("LISTEN_PLAIN", address).find("loopback"), std::string::npos) << address;
    EXPECT_NE(complaint("PEER_ADDR", address).find("loopback"), std::string::npos) << address;
  }
}

// These look like loopback addresses, but are names that any DNS server may resolve.
TEST(Config, ANameThatLooksLikeLoopbackIsNone) {
  for (const char* host : {"127.0.0.example", "127.example.org", "127.", "127.0.0.1.example.org",
                           "127.0.0.256", "localhost.example.org", "127.0.0.1.", "::1x"}) {
    EXPECT_FALSE((Address{host, 1}.is_loopback())) << host;
  }
}

TEST(Config, AHeartbeatIsAtMostAFifthOfTheElectionTimeout) {
  Sources sources = with("ELECTION_TIMEOUT", "500ms");
  EXPECT_EQ(config_of(sources).live.values.heartbeat_interval, 100ms);
  sources.flags["HEARTBEAT_INTERVAL"] = "100ms";
  EXPECT_EQ(config_of(sources).live.values.heartbeat_interval, 100ms);
  sources.flags["HEARTBEAT_INTERVAL"] = "101ms";
  const LoadedConfig loaded = make_config(sources);
  ASSERT_EQ(loaded.errors.size(), 1U);
  EXPECT_NE(loaded.errors[0].find("100ms"), std::string::npos) << loaded.errors[0];
  EXPECT_EQ(config_of(with("ELECTION_TIMEOUT", "60")).live.values.heartbeat_interval, 1s);
}

TEST(Config, ThePeersAreAllButThisNode) {
  const Config config = config_of(with("PEERS", "a=127.0.0.1:7443,b=h2:7443,c=[::1]:7443"));
  ASSERT_EQ(config.peers.size(), 2U);
  EXPECT_EQ(config.peers[0].id, "b");
  EXPECT_EQ(config.peers[0].address, "h2:7443");
  EXPECT_EQ(config.peers[1].id, "c");
  EXPECT_EQ(config.founding_nodes, 3U);
}

TEST(Config, WithoutNamesThisNodeIsKnownByItsAddress) {
  const Config config = config_of(with("PEERS", "127.0.0.1:7443,h2:7443,h3:7443"));
  ASSERT_EQ(config.peers.size(), 2U);
  EXPECT_EQ(config.peers[0].id, "");
  EXPECT_EQ(config.peers[0].address, "h2:7443");
  EXPECT_EQ(config.founding_nodes, 3U);
}

// How a node with a certificate that listens on port 7443 of all addresses reads a list without ids.
LoadedConfig on_host(const std::string& host, const std::string& peers) {
  Sources sources;
  sources.flags = {{"NODE_ID", "a"},
                   {"TLS_CERT", "c"},
                   {"TLS_KEY", "k"},
                   {"PEER_CA", "ca"},
                   {"PEERS", peers},
                   {"PEER_ADDR", "0.0.0.0:7443"},
                   {"CLUSTER_SECRET", good().flags.find("CLUSTER_SECRET")->second}};
  sources.host_name = host;
  sources.own_addresses = {"10.9.0.1", "192.168.7.1", "fd00::1"};
  return make_config(sources);
}

TEST(Config, ANodeThatListensEverywhereFindsItselfInAList) {
  const std::pair<const char*, const char*> cases[] = {
      {"10.9.0.1:7443,10.9.0.1:7444,10.9.0.1:7445", "10.9.0.1:7443"},  // three on one machine
      {"10.9.0.2:7443,192.168.7.1:7443,10.9.0.3:7443", "192.168.7.1:7443"},
      {"[FD00:0::1]:7443,[fd00::2]:7443,[fd00::3]:7443", "[FD00:0::1]:7443"},
      {"localhost:7443,localhost:7444,localhost:7445", "localhost:7443"},
      {"127.0.0.1:7444,127.0.0.1:7443,127.0.0.1:7445", "127.0.0.1:7443"},
      {"box1:7443,box2:7443,box3:7443", "box1:7443"},
      {"BOX1.example.org:7443,box2:7443,box3:7443", "BOX1.example.org:7443"},
  };
  for (const auto& [peers, own] : cases) {
    for (const char* host : {"Box1", "box1.example.org"}) {
      const LoadedConfig loaded = on_host(host, peers);
      ASSERT_TRUE(loaded.errors.empty()) << loaded.errors[0];
      EXPECT_EQ(loaded.config.founding_nodes, 3U) << peers;
      EXPECT_EQ(loaded.config.advertised_peer, own) << peers;
      EXPECT_FALSE(loaded.config.may_be_listed);
    }
  }
}

// Three sites have a host with the same short name. None of them may bootstrap a cluster without the others.
TEST(Config, AShortNameThatFitsSeveralNodesSaysNothing) {
  const Config config = on_host("box1", "box1.a.org:7443,box1.b.org:7443,box1.c.org:7443").config;
  EXPECT_EQ(config.peers.size(), 3U);
  EXPECT_EQ(config.founding_nodes, 4U);
  EXPECT_TRUE(config.may_be_listed) << "which is found out when it meets itself";
}

TEST(Config, ANodeListedTwiceIsAnError) {
  const LoadedConfig loaded = on_host("box1", "10.9.0.1:7443,192.168.7.1:7443,box2:7443");
  ASSERT_EQ(loaded.errors.size(), 1U);
  EXPECT_NE(loaded.errors[0].find("as '10.9.0.1:7443' and '192.168.7.1:7443'; list each node once"),
            std::string::npos)
      << loaded.errors[0];
}

// If only a DNS look-up could tell whether the node is in the list, the operator can say so with the number.
TEST(Config, TheFoundingNumberMaySayThatThisNodeIsListed) {
  Sources sources = with("PEERS", "alias1:7443,alias2:7443,alias3:7443");
  EXPECT_EQ(config_of(sources).founding_nodes, 4U);
  EXPECT_TRUE(config_of(sources).may_be_listed);
  sources.flags["FOUNDING_NODES"] = "3";
  EXPECT_EQ(config_of(sources).founding_nodes, 3U);
  EXPECT_FALSE(config_of(sources).may_be_listed);
}

TEST(Config, AValueInQuotesIsRefused) {
  EXPECT_NE(complaint("DATA_DIR", "\"/x\"").find("remove the quotes"), std::string::npos);
  EXPECT_NE(complaint("NODE_ID", "'a'").find("remove the quotes"), std::string::npos);
  const LoadedConfig loaded = make_config(with("CLUSTER_SECRET", "'00112233'"));
  ASSERT_EQ(loaded.errors.size(), 1U);
  EXPECT_EQ(loaded.errors[0].find("00112233"), std::string::npos) << "a secret is not shown";
}

TEST(Config, TheFoundingNumberIsThatOfTheNodesListed) {
  Sources sources = with("PEERS", "b=h2:1,c=h3:1");
  sources.flags["FOUNDING_NODES"] = "3";
  EXPECT_EQ(config_of(sources).founding_nodes, 3U);
  sources.flags["FOUNDING_NODES"] = "2";
  const LoadedConfig loaded = make_config(sources);
  ASSERT_EQ(loaded.errors.size(), 1U);
  EXPECT_NE(loaded.errors[0].find("set it to 3"), std::string::npos) << loaded.errors[0];
}

TEST(Config, WhileAnotherNodeRestoresThisOneCreatesNoCluster) {
  for (const std::string restoring : {"a", "b"}) {
    Sources sources = with("PEERS", "b=h2:1,c=h3:1");
    sources.flags["RESTORE"] = "latest";
    sources.flags["RESTORE_FROM"] = "file:///copies/0123456789abcdef0123456789abcdef";
    sources.flags["RESTORE_NODE"] = restoring;
    EXPECT_EQ(config_of(sources).founding_nodes, restoring == "a" ? 3U : 0U);
  }
}

TEST(Config, ANameLeadsToThePeers) {
  Sources sources = with("PEERS", "dns:nodes.example.org:7443");
  for (size_t nodes = 2; nodes <= limits::kMembersMax; ++nodes) {
    sources.flags["FOUNDING_NODES"] = std::to_string(nodes);
    const Config config = config_of(sources);
    EXPECT_EQ(config.peers_name, (Address{"nodes.example.org", 7443}));
    EXPECT_TRUE(config.peers.empty());
    EXPECT_EQ(config.founding_nodes, nodes);
  }
}

// The number of a name's addresses doesn't tell how many nodes there will be, and a node alone would
// bootstrap before it has reached others.
TEST(Config, WithANameTheFoundingNumberIsGiven) {
  Sources sources = with("PEERS", "dns:nodes:7443");
  const auto complaint_of_it = [&] {
    const LoadedConfig loaded = make_config(sources);
    EXPECT_EQ(loaded.errors.size(), 1U);
    return loaded.errors.empty() ? "" : loaded.errors[0];
  };
  EXPECT_EQ(complaint_of_it(),
            "PATRONUS_FOUNDING_NODES='' is not set, but PATRONUS_PEERS='dns:nodes:7443' requires it; specify "
            "the initial number of nodes, from 2 to 7");
  for (const char* value : {"", "0", "1", "8", "-3", "3 3", "three"}) {
    sources.flags["FOUNDING_NODES"] = value;
    const std::string line = complaint_of_it();
    EXPECT_TRUE(line.starts_with("PATRONUS_FOUNDING_NODES='" + std::string(value) + "' ")) << line;
    EXPECT_NE(line.find("PATRONUS_PEERS='dns:nodes:7443'"), std::string::npos) << line;
    EXPECT_NE(line.find("2 to 7"), std::string::npos) << line;
  }
}

// Only a pod itself can resolve its host name.
TEST(Config, WithANameANodeTellsOthersTheOneAddressItHas) {
  const auto told = [](const std::vector<std::string>& own, const std::string& peers, const char* listens) {
    Sources sources;
    sources.flags = {
        {"NODE_ID", "a"},        {"TLS_CERT", "c"},
        {"TLS_KEY", "k"},        {"PEER_CA", "ca"},
        {"PEERS", peers},        {"PEER_ADDR", listens},
        {"FOUNDING_NODES", "2"}, {"CLUSTER_SECRET", good().flags.find("CLUSTER_SECRET")->second}};
    sources.host_name = "pod-0";
    sources.own_addresses = own;
    return config_of(sources).advertised_peer;
  };
  const std::string name = "dns:nodes:7443";
  EXPECT_EQ(told({"10.1.2.3"}, name, "0.0.0.0:7443"), "10.1.2.3:7443");
  EXPECT_EQ(told({"10.1.2.3", "fd00::3"}, name, "0.0.0.0:7443"), "10.1.2.3:7443");
  EXPECT_EQ(told({"fd00::3"}, name, "[::]:7443"), "[fd00::3]:7443");
  EXPECT_EQ(told({"10.1.2.3", "172.17.0.1"}, name, "0.0.0.0:7443"), "pod-0:7443") << "which one is not known";
  EXPECT_EQ(told({}, name, "0.0.0.0:7443"), "pod-0:7443");
  EXPECT_EQ(told({"10.1.2.3"}, name, "10.9.9.9:7443"), "10.9.9.9:7443") << "as it was told";
  EXPECT_EQ(told({"10.1.2.3"}, "b=h:1", "0.0.0.0:7443"), "pod-0:7443");
}

TEST(Config, AClusterHasABound) {
  std::string peers = "n0=h:1";
  for (size_t i = 1; i + 1 < limits::kMembersMax; ++i) peers += ",n" + std::to_string(i) + "=h:1";
  EXPECT_EQ(config_of(with("PEERS", peers)).founding_nodes, limits::kMembersMax);
  EXPECT_NE(complaint("PEERS", peers + ",more=h:1").find("the maximum is 7"), std::string::npos);
}

TEST(Settings, HaveFlagsAndVariables) {
  for (const Setting& setting : settings()) {
    EXPECT_EQ(setting.variable(), "PATRONUS_" + std::string(setting.name));
    EXPECT_FALSE(setting.help.empty());
  }
  EXPECT_EQ((Setting{"ELECTION_TIMEOUT"}.flag()), "--election-timeout");
}

TEST(Duration, HasUnitsAndMeansSecondsWithoutOne) {
  EXPECT_EQ(parse_duration("5"), 5s);
  EXPECT_EQ(parse_duration("5s"), 5s);
  EXPECT_EQ(parse_duration("500ms"), 500ms);
  EXPECT_EQ(parse_duration("2m"), 2min);
  EXPECT_EQ(parse_duration("1h"), 1h);
  EXPECT_EQ(parse_duration("0"), 0s);
}

TEST(Duration, IsNothingElse) {
  for (const char* text : {"", "s", "ms", "-1", "-1s", "+1", "1 1", "1.s.", "1us", "6M", "0x5", "1e3",
                           "99999999999h", "99999999999999999999", "9223372036854775807"}) {
    EXPECT_FALSE(parse_duration(text)) << text;
  }
}

RC_GTEST_PROP(Duration, IsReadAsItIsWritten, ()) {
  const std::chrono::milliseconds duration(*rc::gen::inRange<int64_t>(0, 10'000'000));
  RC_ASSERT(parse_duration(format_duration(duration)) == duration);
}

RC_GTEST_PROP(Duration, SurvivesAnyText, (const std::string& text)) {
  if (const auto duration = parse_duration(text)) RC_ASSERT(*duration >= Duration{0});
}

TEST(AddressText, IsHostAndPort) {
  EXPECT_EQ(parse_address("example.org:80"), (Address{"example.org", 80}));
  EXPECT_EQ(parse_address("10.0.0.1:65535"), (Address{"10.0.0.1", 65535}));
  EXPECT_EQ(parse_address("[fe80::1%eth0]:1"), (Address{"fe80::1%eth0", 1}));
}

TEST(AddressText, IsNothingElse) {
  for (const char* text : {"",      ":",     "a",      "a:",     ":1",     "a:0",  "a:65536", "a:99999999999",
                           "a:-1",  "a:+1",  "a: 1",   "a:1 ",   "::1:80", "[]:1", "[a]:1",   "[::1]",
                           "a b:1", "a/b:1", "[::1:1", "::1]:1", "a\n:1"}) {
    EXPECT_FALSE(parse_address(text)) << text;
  }
  EXPECT_FALSE(parse_address(std::string(limits::kAddressBytesMax, 'a') + ":1"));
}

RC_GTEST_PROP(AddressText, IsReadAsItIsWritten, ()) {
  const std::string host = *rc::gen::element<std::string>("h", "a.b-c_d", "::1", "fe80::1%eth0", "127.0.0.1");
  const Address address{host, *rc::gen::inRange<uint16_t>(1, 65535)};
  RC_ASSERT(parse_address(address.text()) == address);
}

RC_GTEST_PROP(AddressText, SurvivesAnyText, (const std::string& text)) {
  if (const auto address = parse_address(text + ":80")) RC_ASSERT(parse_address(address->text()) == address);
}

}  // namespace
}  // namespace patronus::config_test
