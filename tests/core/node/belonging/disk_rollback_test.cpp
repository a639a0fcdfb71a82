// Nodes whose disk was rolled back to an old copy are found out, and lose their vote.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/node/belonging/disk_epochs.h"
#include "core/node/member_reports.h"
#include "core/node/node.h"
#include "tests/core/node/disks.h"
#include "tests/core/raft/raft_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::disk_rollback_test {
namespace {

using namespace disks;
using namespace std::chrono_literals;
using test::MutantGuard;
using test::RaftCluster;

// At the leader: a follower's disk has lost entries that it had acknowledged, and the follower doesn't report
// it.
size_t disks_that_are_found_out() {
  RaftCluster cluster(3);
  cluster.run(2 * RaftCluster::kTimeout);
  const size_t leader = cluster.leader();
  const size_t other = (leader + 1) % 3;
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(cluster.propose(leader, "x"));
  cluster.run(RaftCluster::kTimeout);
  EXPECT_TRUE(cluster.raft(leader).take_rolled_back().empty());
  cluster[other].log.resize(2);
  cluster.boot(other);
  cluster.passes = [&](size_t from, size_t to, const RaftMessage& message) {
    return from != leader || to != other || !std::holds_alternative<AppendRequest>(message.body);
  };
  cluster.run(RaftCluster::kTimeout / 2);
  return cluster.raft(leader).take_rolled_back().size();
}
TEST(Scenario49OfDiskEpochs, ALeaderNoticesThatAcknowledgedEntriesAreMissing) {
  EXPECT_EQ(disks_that_are_found_out(), 1U);
  const MutantGuard guard("kTrustOldDisk");
  EXPECT_EQ(disks_that_are_found_out(), 0U);
}

TEST(Scenario49OfDiskEpochs, ItsAcknowledgementsNoLongerCount) {
  RaftCluster cluster(3);
  cluster.run(2 * RaftCluster::kTimeout);
  const size_t leader = cluster.leader();
  const size_t other = (leader + 1) % 3;
  const size_t third = (leader + 2) % 3;
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(cluster.propose(leader, "x"));
  cluster.run(RaftCluster::kTimeout);
  cluster[other].log.resize(2);
  cluster.boot(other);
  const Index before = cluster.raft(leader).commit();
  cluster.passes = [&](size_t from, size_t to, const RaftMessage& message) {
    return from != leader || to != other || !std::holds_alternative<AppendRequest>(message.body);
  };
  cluster.run(200ms);
  cluster.passes = [](size_t, size_t, const RaftMessage&) { return true; };
  cluster.cut(leader, third);
  ASSERT_TRUE(cluster.propose(leader, "y"));
  cluster.run(100ms);
  EXPECT_EQ(cluster.raft(leader).commit(), before) << "the leader has nobody but itself";
}

// One of three members, which records its effects.
class Member {
 public:
  explicit Member(const EpochRecord& epochs = {}, uint64_t process = 11)
      : node_(booted(epochs, process), "test", now()) {
    node_.start(now(), effects);
    first_epochs_ = kept_epochs();
    step(WriteDone{PersistId{1}});
    effects.clear();
  }
  // The disk epochs in its first write.
  const EpochRecord& first_epochs() const { return first_epochs_; }
  void settle_writes() {
    PersistId last;
    for (const Effect& effect : effects) {
      if (const auto* persist = std::get_if<Persist>(&effect)) last = persist->id;
    }
    if (last > PersistId{}) step(WriteDone{last});
  }
  void step(Event&& event) { node_.step(now(), std::move(event), effects); }
  void hear(const NodeId& from, Incarnation incarnation, MessageBody body) {
    step(PeerMessage{from, incarnation, {{{1, 2}}, Term{5}, std::move(body)}});
  }
  template <typename What>
  size_t count() const {
    size_t found = 0;
    for (const Effect& effect : effects) found += std::holds_alternative<What>(effect) ? 1U : 0U;
    return found;
  }
  size_t sent(const NodeId& to) const {
    size_t found = 0;
    for (const Effect& effect : effects) {
      const auto* send = std::get_if<Send>(&effect);
      if (send != nullptr && send->to == to && !std::holds_alternative<LogReport>(send->message.body))
        ++found;
    }
    return found;
  }

  // The last hard state that was written.
  std::optional<HardState> kept() const {
    std::optional<HardState> hard;
    for (const Effect& effect : effects) {
      if (const auto* persist = std::get_if<Persist>(&effect); persist != nullptr && persist->hard)
        hard = persist->hard;
    }
    return hard;
  }
  EpochRecord kept_epochs() const { return decode_epochs(kept()->record.view()).value(); }
  const Node& node() const { return node_; }
  void pass(Duration time) { passed_ += time; }

  Effects effects;

 private:
  static Boot booted(const EpochRecord& epochs, uint64_t process) {
    Boot boot;
    boot.seed = process;
    boot.hard.record = encode_epochs(epochs);
    boot.id = "a";
    boot.incarnation = Incarnation{1};
    boot.election_timeout = 500ms;
    boot.heartbeat_interval = 100ms;
    boot.hard.term = Term{1};
    boot.hard.cluster_id.words = {1, 2};
    Configuration first{boot.hard.cluster_id, {}};
    first.members.push_back({"a", Incarnation{1}, "", "", MemberState::kVoter});
    first.members.push_back({"b", kDisk, "", "", MemberState::kVoter});
    first.members.push_back({"c", Incarnation{3}, "", "", MemberState::kVoter});
    boot.entries = {{Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(first))}};
    return boot;
  }
  Now now() const { return {Instant{1'000'000'000} + passed_, WallTime{1'700'000'000'000}}; }

  Duration passed_{};
  EpochRecord first_epochs_;
  Node node_;
};

TEST(Scenario49OfDiskEpochs, ANodeWithARolledBackDiskIsIgnored) {
  Member a;
  PeerIdentity b = announced(9, {300});
  b.cluster_id.words = {1, 2};
  a.step(LinkUp{b});
  b = announced(5, {400});
  b.cluster_id.words = {1, 2};
  a.step(LinkUp{b});
  EXPECT_EQ(a.count<Redial>(), 1U) << "is that so?";
  a.effects.clear();
  a.hear("b", kDisk, VoteRequest{Index{90}, Term{4}});
  EXPECT_EQ(a.sent("b"), 0U) << "until that is known it is not listened to";
  a.step(LinkUp{b});
  a.effects.clear();
  a.hear("b", kDisk, VoteRequest{Index{90}, Term{4}});
  ASSERT_EQ(a.sent("b"), 1U);
  bool told = false;
  for (const Effect& effect : a.effects) {
    const auto* send = std::get_if<Send>(&effect);
    told = told || (send != nullptr && std::holds_alternative<DiskRolledBack>(send->message.body));
  }
  EXPECT_TRUE(told) << "no vote, but the truth";
  a.hear("b", kDisk, VoteRequest{Index{90}, Term{4}});
  EXPECT_EQ(a.sent("b"), 1U) << "not each time";
}

PeerIdentity of_cluster(PeerIdentity peer) {
  peer.cluster_id.words = {1, 2};
  return peer;
}
PeerIdentity third(std::vector<uint64_t> processes) {
  PeerIdentity peer = of_cluster(announced(5, std::move(processes), Incarnation{3}));
  peer.id = "c";
  return peer;
}

TEST(Scenario49OfDiskEpochs, EpochsAreStored) {
  Member a;
  a.step(LinkUp{of_cluster(announced(9, {300}))});
  a.step(LinkUp{third({700})});
  ASSERT_TRUE(a.kept());
  EXPECT_EQ(a.kept_epochs().others, (std::vector<DiskEpoch>{{kDisk, 9, 300}, {Incarnation{3}, 5, 700}}));
  EXPECT_EQ(a.kept_epochs().epoch, 1U) << "and its own are counted";
  EXPECT_EQ(a.node().identity().epoch, 0U) << "which is told once it is on the disk";
  a.settle_writes();
  EXPECT_EQ(a.node().identity().epoch, 1U);
  a.effects.clear();
  a.step(LinkUp{third({700})});
  EXPECT_FALSE(a.kept()) << "nothing is new";
}

Heartbeat about(const NodeId& id, const DiskEpoch& disk) {
  MemberView view;
  view.id = id;
  view.disk = disk;
  Heartbeat heartbeat;
  heartbeat.round = Round{1};
  heartbeat.report = encode_views({view});
  return heartbeat;
}

TEST(Scenario49OfDiskEpochs, ALeaderReportsEpochsOfNodesThatAFollowerCantReach) {
  Member a;
  a.step(LinkUp{third({700})});
  a.hear("c", Incarnation{3}, about("b", {kDisk, 9, 300}));
  a.effects.clear();
  a.step(LinkUp{of_cluster(announced(8, {300}))});
  EXPECT_EQ(a.count<Redial>(), 1U);
  a.hear("b", kDisk, VoteRequest{Index{90}, Term{4}});
  EXPECT_EQ(a.sent("b"), 0U) << "its disk is older than that";
}

// A majority that knew nothing of the rollback has elected it.
TEST(Scenario49OfDiskEpochs, ALeaderWithARolledBackDiskIsFollowedIfItLacksNothing) {
  Member a;
  a.step(LinkUp{of_cluster(announced(9, {300}))});
  for (int dial = 0; dial < 2; ++dial) a.step(LinkUp{of_cluster(announced(5, {400}))});
  for (const bool leads : {false, true}) {
    a.hear("b", kDisk, LogReport{Index{9}, Term{5}, leads, false, {}});
    a.hear("b", kDisk, Heartbeat{});
    EXPECT_EQ(a.node().raft().leader(), leads ? "b" : "");
  }
}

// It may be a copy of the machine, whose epochs would make the original look rolled back.
TEST(Scenario49OfDiskEpochs, ANodeThatOnlyConnectsTellsNoEpoch) {
  Member a;
  a.step(JoiningNodeCame{of_cluster(announced(9, {300}))});
  a.step(LinkUp{of_cluster(announced(8, {200}))});
  EXPECT_EQ(a.count<Redial>(), 0U);
}

// Otherwise an old copy that meets nobody could reach a later epoch than the others know.
TEST(Scenario49OfDiskEpochs, AnEpochBeginsOnceTheLastOneIsConfirmed) {
  Member a;
  a.step(LinkUp{of_cluster(announced(9, {300}))});
  a.step(LinkUp{third({700})});
  a.step(WriteDone{PersistId{3}});
  const PeerIdentity first = a.node().identity();
  ASSERT_EQ(first.epoch, 1U);
  const auto after_a_minute = [&] {
    a.pass(limits::kEpochInterval + 1s);
    a.step(Wake{});
    a.settle_writes();
    return a.node().identity().epoch;
  };
  EXPECT_EQ(after_a_minute(), 1U) << "nobody is known to have it";
  a.hear("c", Incarnation{3}, about("a", {Incarnation{1}, 1, 555}));
  EXPECT_EQ(after_a_minute(), 1U) << "another process";
  a.hear("c", Incarnation{3}, about("a", {Incarnation{1}, 1, first.processes.back()}));
  EXPECT_EQ(after_a_minute(), 2U);
  EXPECT_EQ(after_a_minute(), 2U) << "and so on";
}

TEST(Scenario49OfDiskEpochs, ProcessesThatNobodyMeetsShareAnEpoch) {
  EpochRecord epochs;
  epochs.epoch = 7;
  epochs.processes = {70};
  const auto boot = [&](uint64_t process) {
    Member a{epochs, process};
    epochs = a.first_epochs();
    return epochs.epoch;
  };
  for (uint64_t i = 1; i < limits::kEpochProcessesMax; ++i) {
    EXPECT_EQ(boot(100 + i), 7U);
    EXPECT_EQ(epochs.processes.size(), i + 1);
  }
  EXPECT_EQ(boot(200), 7U);
  EXPECT_EQ(epochs.processes.back(), 100 + limits::kEpochProcessesMax - 1) << "no more are told apart";
  epochs.confirmed = true;
  EXPECT_EQ(boot(300), 8U);
  EXPECT_EQ(epochs.processes, std::vector<uint64_t>{300});
  EXPECT_FALSE(epochs.confirmed);
}

TEST(Scenario49OfDiskEpochs, ANodeThatIsToldQuarantinesItsDisk) {
  Member a;
  a.hear("c", Incarnation{3}, DiskRolledBack{});
  EXPECT_EQ(a.count<Quarantine>(), 1U);
  a.hear("c", Incarnation{3}, DiskRolledBack{});
  EXPECT_EQ(a.count<Quarantine>(), 1U) << "once is enough";
}

TEST(Scenario49OfDiskEpochs, ANodeThatItsLeaderNeedsKeepsItsDisk) {
  Member a;
  a.hear("b", kDisk, AppendRequest{Index{1}, Term{1}, Index{1}, {}});
  a.hear("b", kDisk, Heartbeat{Round{1}, Index{1}, Index{1}, {}, Instant{1'000'000'000}, Index{1}, {}});
  a.hear("c", Incarnation{3}, DiskRolledBack{});
  EXPECT_EQ(a.count<Quarantine>(), 0U);
}

// The copy is from before the node joined a cluster: it knows no members, and has no data to lose.
TEST(Scenario49OfDiskEpochs, AnEmptyNodeBelievesTheNodesThatItDials) {
  const ClusterId cluster{{1, 2}};
  // With the first request that it accepts, a node joins a cluster, but it doesn't know the members yet.
  for (const bool has_joined : {false, true}) {
    Boot boot;
    boot.id = "a";
    boot.incarnation = Incarnation{1};
    boot.election_timeout = std::chrono::milliseconds(500);
    boot.heartbeat_interval = std::chrono::milliseconds(100);
    boot.founding_nodes = 3;
    boot.hard.boot = 1;
    const Now now{Instant{}, WallTime{1'700'000'000'000}};
    Node node(std::move(boot), "test", now);
    Effects effects;
    node.start(now, effects);
    effects.clear();
    node.step(now, LinkUp{{"x", Incarnation{55}, cluster, "", "", ""}}, effects);
    const auto hear = [&](ClusterId of, MessageBody body) {
      effects.clear();
      node.step(now, PeerMessage{"x", Incarnation{55}, Message{of, Term{3}, std::move(body)}}, effects);
    };
    if (has_joined) {
      hear(cluster, VoteRequest{Index{9}, Term{2}});
      ASSERT_EQ(node.raft().hard_state().cluster_id, cluster);
      hear(ClusterId{{7, 7}}, DiskRolledBack{});
      EXPECT_TRUE(std::none_of(effects.begin(), effects.end(), [](const Effect& effect) {
        return std::holds_alternative<Quarantine>(effect);
      })) << "another cluster says so";
    }
    hear(cluster, DiskRolledBack{});
    size_t aside = 0;
    for (const Effect& effect : effects) {
      const auto* told = std::get_if<Quarantine>(&effect);
      if (told == nullptr) continue;
      ++aside;
      EXPECT_EQ(told->cluster, cluster) << "which is to take it in again";
    }
    EXPECT_EQ(aside, 1U);
  }
}

}  // namespace
}  // namespace patronus::disk_rollback_test
