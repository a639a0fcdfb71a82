#include "io/contract/findings/findings.h"

#include <gtest/gtest.h>
#include <linux/magic.h>

#include <algorithm>
#include <limits>
#include <string>

#include "io/contract/backups/kit.h"
#include "io/contract/codec.h"
#include "io/contract/findings/file_system.h"
#include "tests/io/contract/findings/examined_nodes.h"

namespace patronus::findings::findings_test {
namespace {

TEST(Findings, BlameTheNetworkIfASilentNodeResponds) {
  const std::string members = member("n1") + "," + member("n2") + "," + member("n3", R"(,"healthy":false)");
  Examined cut_off = node("n3", kThree, R"(,"leader":null,"healthy":false)");
  cut_off.report.components =
      components(R"({"components":[{"name":"database","ok":false,"reason":"is being populated"}]})");
  const std::vector<Finding> found = find({node("n1", members), cut_off});
  EXPECT_TRUE(finds(found, Severity::kWarning, "n3 is running, but is unreachable", "firewalls"));
  EXPECT_EQ(found.size(), 1U) << "no advice to remove it, and nothing about its database";
  EXPECT_TRUE(finds(find({node("n1", members)}), Severity::kWarning, "n3 is down", "node remove n3"));
}

TEST(Findings, NameTheNodeThatHasLostWritesFromEitherSide) {
  const auto seen_by_n1 = [](bool has_leader, const std::string& recorded) {
    const std::string range =
        R"(,"contradicts":{"first":7,"last":56,"own_last":9,"recorded":)" + recorded + "}";
    Examined one = node("n1", member("n1") + "," + member("n2") + "," + member("n3", range),
                        has_leader ? "" : R"(,"leader":null,"healthy":false)");
    return find({one});
  };
  EXPECT_TRUE(finds(seen_by_n1(true, "false"), Severity::kCritical, "n3 has revisions 7 to 56",
                    "recover --node n3` and follow the instructions. To discard these writes instead, run: "
                    "patronusctl node reinit n3"));
  EXPECT_TRUE(finds(seen_by_n1(false, "false"), Severity::kCritical, "n1 has revisions 7 to 9", "reinit n1"));
  EXPECT_FALSE(finds(seen_by_n1(false, "false"), Severity::kCritical, "writes are unavailable", ""))
      << "the others may";
  // The majority that recorded it has lost its leader.
  EXPECT_TRUE(finds(seen_by_n1(false, "true"), Severity::kCritical, "n3 has revisions 7 to 56", "reinit n3"));
  EXPECT_TRUE(
      finds(seen_by_n1(false, "true"), Severity::kCritical, "writes are unavailable", "node recover"));
}

TEST(Findings, SayWhenALinkIsTooSlowForFastFailover) {
  const auto with = [](const std::string& is_fast, const std::string& fastest_us) {
    return find({node("n1", kThree,
                      R"(,"fast_failover":)" + is_fast +
                          R"(,"network":[{"node":"n1","links":[{"peer":"n2","state":"up","fastest_us":)" +
                          fastest_us + "}]}]")});
  };
  const std::string text = "too slow for fast failover";
  EXPECT_TRUE(finds(with("true", "120000"), Severity::kOk, text, "config set failover standard"));
  EXPECT_FALSE(finds(with("true", "60000"), Severity::kOk, text, ""));
  EXPECT_FALSE(finds(with("false", "120000"), Severity::kOk, text, ""));
}

TEST(Findings, NameANodeWhoseOwnTimeoutsAreTooSlowForFastFailover) {
  const auto is_named = [](const std::string& setting, const std::string& value) {
    Examined one = node("n1", kThree, R"(,"fast_failover":true)");
    one.report.own_settings.emplace(setting, value);
    return finds(find({one}), Severity::kOk, "='" + value + "', which is too high", "remove the setting");
  };
  EXPECT_TRUE(is_named("election_timeout", "5s"));
  EXPECT_TRUE(is_named("heartbeat_interval", "1s"));
  EXPECT_FALSE(is_named("election_timeout", "500ms"));
  EXPECT_FALSE(is_named("heartbeat_interval", "100ms"));
}

TEST(Findings, SayWhatHelpsAgainstTheLossOfAZone) {
  const auto with = [](const std::string& third, const std::string& zones) {
    const std::string nodes =
        member("n1", R"(,"zone":"a")") + "," + member("n2", R"(,"zone":"a")") + "," + member("n3", third);
    return find(
        {node("n1", nodes,
              R"(,"zone_tolerance":0,"zones":[{"name":"a","voters":2,"if_lost":"stops"})" + zones + "]")});
  };
  EXPECT_TRUE(finds(with("", ""), Severity::kOk, "if zone a fails", "set PATRONUS_ZONE on n3"));
  EXPECT_TRUE(finds(with(R"(,"zone":"b")", R"(,{"name":"b","voters":1,"if_lost":"no_spare"})"), Severity::kOk,
                    "if zone a fails, writes become unavailable", "so that there are three zones"));
}

TEST(Findings, SayWhatBecomesOfANodeWhoseStateDiffers) {
  const auto with = [](const std::string& code, const std::string& tolerated = "false") {
    Examined one = node("n2", kThree);
    one.report.components =
        components(R"({"components":[{"name":"state","ok":false,"reason":"it differs","code":")" + code +
                   R"(","tolerated":)" + tolerated + "}]}");
    return find({node("n1", kThree), one});
  };
  EXPECT_TRUE(
      finds(with("rebuilds"), Severity::kWarning, "n2 is not ready: it differs", "rebuilt automatically"));
  EXPECT_TRUE(finds(with("waits"), Severity::kCritical, "it differs", "start the nodes"));
  EXPECT_TRUE(finds(with("mixed_programs"), Severity::kCritical, "it differs", "may be the correct one"));
  EXPECT_TRUE(finds(with("again"), Severity::kCritical, "it differs", "patronusctl node reinit n2"));
  EXPECT_TRUE(finds(with("no_majority", "true"), Severity::kCritical, "incorrect results",
                    "a majority can identify"));
}

TEST(Findings, NameTheCommandThatMakesExposedNamespacesPrivate) {
  const auto with = [](const std::string& names) {
    return find({node("n1", kThree, R"(,"exposed_namespaces":)" + names)});
  };
  EXPECT_TRUE(finds(with(R"(["etcd","redis-1"])"), Severity::kOk, "namespaces etcd, redis-1",
                    ": patronusctl namespace set etcd redis-1 --private"));
  EXPECT_TRUE(finds(with(R"(["-x"])"), Severity::kOk, "namespace -x", "set --private -- -x"));
}

TEST(Findings, OfferAHigherQuotaToANamespaceThatFillsUp) {
  const std::string near =
      R"(,"namespaces_near_quota":[{"name":"shop","bytes":7864320,"quota_bytes":8388608}])";
  EXPECT_TRUE(finds(find({node("n1", kThree, near)}), Severity::kWarning,
                    "shop is using 7.5 MiB of its 8 MiB quota",
                    "patronusctl namespace set shop --quota 16MiB"));
}

TEST(Findings, NameANodeWithTooLittleMemoryForTheQuota) {
  constexpr uint64_t kMiB = 1 << 20;
  const auto with = [](uint64_t quota_mib, std::optional<NodeMemory> memory) {
    Examined one =
        node("n1", kThree,
             R"(,"memory_needed_bytes":2147483648,"state_quota_bytes":)" + std::to_string(quota_mib * kMiB));
    one.report.memory_bytes = memory ? memory->bytes : 0;
    one.report.addresses_limited = memory && memory->is_address_space_limited;
    return find({one});
  };
  EXPECT_TRUE(with(1024, NodeMemory{2048 * kMiB}).empty());
  EXPECT_TRUE(with(1024, std::nullopt).empty());
  EXPECT_TRUE(finds(with(1024, NodeMemory{1536 * kMiB}), Severity::kWarning,
                    "n1 has 1.5 GiB of memory, but a quota of 1 GiB requires 2 GiB",
                    "config set quota_bytes"));
  EXPECT_TRUE(finds(with(384, NodeMemory{512 * kMiB}), Severity::kOk, "n1 has 512 MiB", "add memory"));
  EXPECT_TRUE(finds(with(1024, NodeMemory{4096 * kMiB, true}), Severity::kWarning,
                    "can't reserve enough address space", "ulimit -v"));
  EXPECT_TRUE(with(384, NodeMemory{4096 * kMiB, true}).empty());
}

TEST(Findings, NameANodeThatIsShortOfMemory) {
  const auto with = [](uint64_t data_mib, uint64_t needed_mib) {
    Examined one = node("n1", kThree);
    one.report.memory_bytes = 1'000 * limits::kMiB;
    one.report.memory = {{{"data", data_mib * limits::kMiB}, {"log", limits::kMiB}},
                         needed_mib * limits::kMiB};
    return find({one});
  };
  EXPECT_TRUE(with(600, 800).empty());
  EXPECT_TRUE(finds(with(700, 950), Severity::kOk, "n1 needs 950 MiB", "add memory"));
  EXPECT_TRUE(finds(with(920, 1'100), Severity::kOk, "the largest pool is data at 920 MiB", "add memory"));
}

TEST(Findings, RemindOfAnUpgradeThatIsHeld) {
  const std::string held = R"(,"upgrade_held":true,"protocol":2,"cluster_version":)";
  EXPECT_TRUE(
      finds(find({node("n1", kThree, held + "1")}), Severity::kOk, "held at version 1", "upgrade finish"));
  EXPECT_TRUE(find({node("n1", kThree, held + "2")}).empty());
}

TEST(Findings, FindsNothingWhereAllIsWell) {
  EXPECT_TRUE(find({node("n1", kThree), node("n2", kThree), node("n3", kThree)}).empty());
}

TEST(Findings, NamesAQuotaThatFillsUp) {
  const auto found = [](int bytes) {
    return find({node("n1", kThree, R"(,"state_quota_bytes":1000,"state_bytes":)" + std::to_string(bytes))});
  };
  EXPECT_TRUE(found(900).empty());
  EXPECT_EQ(found(901).at(0).code, "quota_fills");
  EXPECT_TRUE(finds(found(980), Severity::kWarning, "writes that need more space are rejected",
                    "delete unneeded keys"));
}

TEST(Findings, WarnsIfNoNodeHasBackups) {
  std::vector<Examined> all{node("n1", kThree), node("n2", kThree)};
  all[0].report.has_backups = false;
  EXPECT_TRUE(find(all).empty()) << "the other one may have them";
  all[1].report.has_backups = false;
  EXPECT_TRUE(finds(find(all), Severity::kWarning, "no backups are configured", "patronusctl backup set"));
  all[0].report.replica = all[1].report.replica = true;
  EXPECT_TRUE(find(all).empty()) << "replicas never archive";
}

TEST(Findings, WarnsOfWhatMayNotRestore) {
  const auto warning = [](std::string contract::NodeReport::* field, const std::string& text) {
    Examined one = node("n1", kThree);
    one.report.*field = text;
    const Finding found = find({one}).at(0);
    return found.severity == Severity::kWarning ? found.code : "";
  };
  EXPECT_EQ(warning(&contract::NodeReport::archive_gap, "a gap"), "archive_gap");
  EXPECT_EQ(warning(&contract::NodeReport::outdated_kit, "it lacks a secret"), "kit_outdated");
  EXPECT_EQ(warning(&contract::NodeReport::outdated_kit, std::string(contract::kDrillFailed)),
            "drill_failed");
}

TEST(Findings, WarnsOfTheEndOfAnAuthority) {
  const auto with = [](int64_t days) {
    Examined one = node("n1", kThree);
    one.report.authority = {"Company CA", days};
    return find({one});
  };
  EXPECT_TRUE(with(91).empty());
  EXPECT_EQ(with(90).at(0).severity, Severity::kOk);
  EXPECT_EQ(with(2).at(0).severity, Severity::kWarning);
  EXPECT_EQ(with(-1).at(0).code, "authority_expires");
}

TEST(Findings, WarnsOfFileSystems) {
  const auto found = [](int64_t type) {
    Examined one = node("n1", kThree);
    one.report.file_system = file_system_name(type);
    return find({one});
  };
  EXPECT_TRUE(found(EXT4_SUPER_MAGIC).empty());
  EXPECT_TRUE(finds(found(BTRFS_SUPER_MAGIC), Severity::kOk, "is on btrfs: if the disk fills up", "ext4"));
  EXPECT_TRUE(
      finds(found(NFS_SUPER_MAGIC), Severity::kWarning, "is on nfs, which is not supported", "local disk"));
  EXPECT_TRUE(finds(found(TMPFS_MAGIC), Severity::kWarning, "is on tmpfs", "PATRONUS_ALLOW_UNSAFE_STORAGE"));
}

TEST(Findings, NamesANodeWhoseClockIsWrong) {
  Examined one = node("n1", kThree);
  one.report.components =
      components(R"({"components":[{"name":"clock","ok":false,"tolerated":true,)"
                 R"("reason":"this machine's clock is 864000 s ahead of the cluster's time"}]})");
  EXPECT_TRUE(
      finds(find({one}), Severity::kWarning, "node n1: this machine's clock is 864000 s ahead", "chrony"));
}

TEST(Findings, NamesWhatIsWrongWithAMember) {
  const auto found = [](const std::string& more) {
    return find({node("n1", member("n1") + "," + member("n2") + "," + member("n3", more))});
  };
  EXPECT_TRUE(finds(found(R"(,"healthy":false)"), Severity::kWarning, "node n3 is down", "node remove n3"));
  EXPECT_TRUE(finds(found(R"(,"draining":true)"), Severity::kWarning, "n3 is draining", "node undrain n3"));
  EXPECT_TRUE(
      finds(found(R"(,"log_room":"none")"), Severity::kWarning, "disk on node n3 is full", "free up space"));
  EXPECT_TRUE(finds(found(R"(,"role":"nonmember")"), Severity::kWarning, "a different data directory",
                    "node remove n3"));
  EXPECT_TRUE(
      finds(found(R"(,"standing":"expected")"), Severity::kOk, "n3 was added", "empty data directory"));
  EXPECT_TRUE(finds(found(R"(,"version":"2")"), Severity::kOk, "2 different versions", "upgrade"));
}

TEST(Findings, NobodyLeadsAndWhatWouldHelp) {
  const std::string down = R"(,"healthy":false)";
  Examined one = node("n2", member("n1", down) + "," + member("n2") + "," + member("n3", down));
  one.status->healthy = false;
  Examined gone;
  gone.place = "https://n1";
  gone.error = "connection refused";
  const auto found = find({gone, one});
  ASSERT_FALSE(found.empty());
  EXPECT_EQ(found.front().severity, Severity::kCritical) << "the gravest first";
  EXPECT_TRUE(finds(found, Severity::kCritical, "writes are unavailable", "node recover"));
  EXPECT_TRUE(finds(found, Severity::kWarning, "https://n1 is unreachable: connection refused", "patronusd"));
}

TEST(Findings, TwoClustersAreNamed) {
  Examined other = node("n3", kThree);
  other.status->cluster_id = "c2";
  EXPECT_TRUE(finds(find({node("n1", kThree), node("n2", kThree), other}), Severity::kCritical,
                    "n1, n2 in cluster c1; n3 in cluster c2", "which cluster to keep"));
}

TEST(Findings, ANodeThatIsNotReadySaysWhy) {
  Examined one = node("n1", kThree);
  one.report.components =
      components(R"({"components":[{"name":"wal","ok":false,"reason":"a write takes long"}]})");
  EXPECT_TRUE(finds(find({one}), Severity::kWarning,
                    "n1 is not ready and receives no traffic from load balancers: wal: a write takes long",
                    "the node's disk is slow"));
}

TEST(Findings, CertificatesThatEnd) {
  Examined one = node("n1", kThree);
  one.report.certificate_ends = {30 * kDay};
  EXPECT_TRUE(find({one}).empty());
  one.report.certificate_ends = {kDay};
  EXPECT_TRUE(finds(find({one}), Severity::kWarning, "expires in 1 day", "tls renew --node n1"));
  one.report.certificate_ends = {-kDay};
  EXPECT_TRUE(finds(find({one}), Severity::kWarning, "has expired", "tls renew --node n1"));
}

// The machine is fine, so doctor must not suggest to remove it.
TEST(Findings, ANodeWhoseCertificateHasExpiredIsRenewed) {
  const std::string members = member("n1") + "," + member("n2") + "," + member("n3", R"(,"healthy":false)");
  Examined silent;
  silent.place = "https://x:1";
  silent.member = "n3";
  silent.certificate_expired = true;
  const std::vector<Finding> found = find({node("n1", members), silent});
  EXPECT_TRUE(finds(found, Severity::kWarning, "certificate for node n3 has expired", "tls renew --node n3"));
  for (const Finding& one : found) EXPECT_EQ(one.remedy.find("node remove"), std::string::npos) << one.remedy;
}

TEST(Findings, WhoIsRefusedKeyedWrites) {
  EXPECT_TRUE(finds(find({node("n1", kThree, R"(,"keyed_writes_refused_to":"u7")")}), Severity::kWarning,
                    "writes by user u7", "user list"));
}

TEST(Findings, HowManyFailuresAreBorne) {
  EXPECT_TRUE(finds(find({node("n1", member("n1"))}), Severity::kOk, "has only one voter", "add two nodes"));
  EXPECT_TRUE(
      finds(find({node("n1", kThree + "," + member("n4"))}), Severity::kOk, "4 voters tolerate no more", ""));
}

TEST(Findings, CountWholeDaysUntilTheFirstExpiry) {
  const std::vector<double> ends{9.0 * kDay, std::numeric_limits<double>::infinity(), 5.0 * kDay, 7.0 * kDay};
  EXPECT_EQ(days_until_first(ends, 2 * kDay), 3);
  EXPECT_EQ(days_until_first(ends, 2 * kDay + 1), 2);
  EXPECT_EQ(days_until_first({}, 0), std::nullopt);
}

TEST(Findings, TakeNoMissingNumberForZero) {
  EXPECT_TRUE(
      find({node("n1", kThree, R"(,"state_bytes":5,"namespaces_near_quota":[{"name":"a","bytes":5}])")})
          .empty());
  EXPECT_TRUE(finds(find({node("n1", kThree, R"(,"exports":[{"lags":true}])")}), Severity::kWarning,
                    "an unknown period", ""));
  EXPECT_EQ(days_until_first({1'000}, 1'001), -1);
}

TEST(Findings, AdviseOnWhatApplicationsShare) {
  Examined one = node("n1", kThree, R"(,"overlapping_names":["a-1 is also"],"tokens_without_hosts":["bot"])");
  one.report.scripts_unconfined = true;
  EXPECT_TRUE(finds(find({one}), Severity::kOk, "a-1 is also", "a different name"));
  EXPECT_TRUE(finds(find({one}), Severity::kOk, "token bot can access every", "--host"));
  EXPECT_TRUE(finds(find({one}), Severity::kWarning, "seccomp", "redis_scripts unconfined"));
}

}  // namespace
}  // namespace patronus::findings::findings_test
