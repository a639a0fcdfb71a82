// Log compaction: how much each node may compact, how replication continues from a base, and what happens to
// a member that needs compacted entries.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/node/log_compaction.h"
#include "core/node/member_reports.h"
#include "core/node/state_transfer.h"
#include "core/raft/limits.h"
#include "tests/core/raft/raft_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::log_compaction_test {
namespace {

using namespace std::chrono_literals;
using test::RaftCluster;

constexpr LogRetention kNoTail{0, 0, limits::kLogBytesMax};

// A cluster with a leader and some entries on every node.
class RaftCompaction : public ::testing::Test {
 protected:
  void begin(LogRetention retention, size_t entries) {
    retention_ = retention;
    cluster_.emplace(3, false, 3, reports_);
    cluster_->run(3s);
    leader_ = cluster_->leader();
    ASSERT_LT(leader_, 3U);
    other_ = (leader_ + 1) % 3;
    third_ = (leader_ + 2) % 3;
    propose(entries);
  }
  void propose(size_t entries) {
    for (size_t i = 0; i < entries; ++i)
      ASSERT_TRUE(cluster_->propose(cluster_->leader(), std::string(100, 'x')));
  }
  // Compacts as if all committed entries were applied and in the checkpoint store.
  void cut(size_t i) {
    cluster_->step(i, [&](Raft& raft, RaftOutput&) {
      raft.set_applied(raft.applicable());
      while (compact_log(raft, cluster_->now(), retention_,
                         {raft.applicable(), held_after_, archived_, free_disk_})) {
      }
    });
  }
  void store(size_t i) {
    Raft& raft = cluster_->raft(i);
    raft.set_applied(raft.applicable());
    EXPECT_FALSE(store_log(raft, retention_, raft.applicable(), 0));
  }
  void take_down(size_t i) {
    (*cluster_)[i].down = true;
    cluster_->run(2s);
  }

  EpochStore epochs_{Incarnation{1}, 1, Blob()};
  MemberReports reports_{0, epochs_};
  std::optional<RaftCluster> cluster_;
  LogRetention retention_ = kNoTail;
  std::optional<Index> held_after_;
  std::optional<Index> archived_;
  std::optional<size_t> free_disk_;
  size_t leader_ = 0;
  size_t other_ = 0;
  size_t third_ = 0;
};

TEST_F(RaftCompaction, EntriesThatAllMembersHaveAreRemoved) {
  begin(kNoTail, 10);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), cluster_->raft(leader_).commit());
  // The next heartbeats tell the followers how far the others are.
  cluster_->run(300ms);
  cut(other_);
  EXPECT_EQ(cluster_->raft(other_).log().base_index(), cluster_->raft(leader_).commit());
  propose(5);
  EXPECT_EQ(cluster_->raft(other_).log().last_index(), cluster_->raft(leader_).log().last_index());
}

// A learner has no vote, but the log is kept for it too.
TEST_F(RaftCompaction, EntriesThatALearnerLacksStay) {
  cluster_.emplace(4, false, 3, reports_);
  cluster_->run(3s);
  leader_ = cluster_->leader();
  ASSERT_LT(leader_, 3U);
  propose(3);
  cluster_->cut(leader_, 3);
  ASSERT_TRUE(cluster_->change(leader_, cluster_->with(leader_, 3, MemberState::kLearner)));
  propose(10);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), Index{});
  cluster_->heal();
  cluster_->run(2s);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), cluster_->raft(leader_).commit());
}

TEST_F(RaftCompaction, AFullDiskKeepsNoTail) {
  begin({100'000, 100, limits::kLogBytesMax}, 10);
  cut(leader_);
  EXPECT_LT(cluster_->raft(leader_).log().base_index(), cluster_->raft(leader_).commit());
  cluster_->raft(leader_).set_log_space(limits::kLogMarginBytes);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), cluster_->raft(leader_).commit());
}

TEST_F(RaftCompaction, NothingAfterTheCheckpointIsRemoved) {
  begin(kNoTail, 10);
  cluster_->step(leader_, [&](Raft& raft, RaftOutput&) {
    raft.set_applied(raft.applicable());
    EXPECT_TRUE(compact_log(raft, cluster_->now(), retention_, {Index{4}}));
    EXPECT_FALSE(compact_log(raft, cluster_->now(), retention_, {Index{4}}));
  });
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), Index{4});
}

TEST_F(RaftCompaction, TheNewestEntriesStay) {
  begin({limits::kLogBytesMax, 4, limits::kLogBytesMax}, 10);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().size(), 4U);
  begin({300, 1000, limits::kLogBytesMax}, 10);
  cut(leader_);
  EXPECT_LE(cluster_->raft(leader_).log().bytes(), 300U);
  EXPECT_GT(cluster_->raft(leader_).log().bytes(), 100U);
}

TEST_F(RaftCompaction, EntriesThatAMemberLacksStay) {
  begin(kNoTail, 3);
  const Index had = cluster_->raft(third_).log().last_index();
  take_down(third_);
  propose(20);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), had);
  cluster_->run(300ms);
  cut(other_);
  EXPECT_EQ(cluster_->raft(other_).log().base_index(), had);
  cluster_->boot(third_);
  cluster_->run(3s);
  EXPECT_EQ(cluster_->raft(third_).commit(), cluster_->raft(cluster_->leader()).commit());
}

// Above the limit, the log is compacted even if a member is away. When it comes back, it hears heartbeats,
// stays quiet and receives no entries, and the others continue.
TEST_F(RaftCompaction, AboveTheLimitEntriesThatAMemberLacksAreRemoved) {
  begin({0, 0, 1000}, 3);
  take_down(third_);
  propose(20);
  cut(leader_);
  const Index base = cluster_->raft(leader_).log().base_index();
  EXPECT_GT(base, cluster_->raft(third_).log().last_index());
  EXPECT_LE(cluster_->raft(leader_).log().bytes(), 1000U);
  const Term term = cluster_->raft(leader_).term();
  size_t entries_sent = 0;
  cluster_->passes = [&](size_t, size_t to, const RaftMessage& message) {
    const auto* append = std::get_if<AppendRequest>(&message.body);
    if (append != nullptr && to == third_ && append->prev_index == base)
      entries_sent += append->entries.size();
    return true;
  };
  cluster_->boot(third_);
  cluster_->step(leader_, [&](Raft& raft, RaftOutput& out) {
    raft.link_up(cluster_->now(), RaftCluster::name(third_), Incarnation{third_ + 1}, out);
  });
  cluster_->deliver();
  cluster_->run(1s);
  const size_t sent_at_first = entries_sent;
  cluster_->run(5s);
  const auto& role = std::get<Leader>(cluster_->raft(leader_).role());
  EXPECT_EQ(role.peers.at(RaftCluster::name(third_)).progress.state(), ProgressState::kSnapshot);
  EXPECT_EQ(entries_sent, sent_at_first) << "a question now and then, no entries";
  EXPECT_EQ(cluster_->raft(leader_).term(), term);
  EXPECT_EQ(cluster_->raft(third_).leader(), RaftCluster::name(leader_));
  propose(3);
  EXPECT_EQ(cluster_->raft(other_).log().last_index(), cluster_->raft(leader_).log().last_index());
}

TEST_F(RaftCompaction, AnAbsentMemberGetsHalfOfTheDiskAndNothingOfAFullOne) {
  begin(kNoTail, 3);
  take_down(third_);
  propose(50);
  const Log& log = cluster_->raft(leader_).log();
  free_disk_ = 1'000;
  cut(leader_);
  EXPECT_LT(log.stored_bytes(), 50 * 100U);
  EXPECT_GT(log.stored_bytes(), 0U);
  cluster_->raft(leader_).set_log_space(limits::kLogMarginBytes);
  cut(leader_);
  EXPECT_EQ(log.stored_bytes(), 0U);
}

TEST_F(RaftCompaction, EntriesThatAPresentMemberLacksStayAboveTheLimit) {
  begin({0, 0, 1000}, 3);
  cluster_->run(300ms);
  const Index had = cluster_->raft(third_).log().last_index();
  cluster_->passes = [&](size_t, size_t to, const RaftMessage& message) {
    return to != third_ || !std::holds_alternative<AppendRequest>(message.body);
  };
  propose(50);
  cluster_->run(2s);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().stored_base(), had);
}

TEST_F(RaftCompaction, AMemberCatchesUpFromEntriesThatAreReadBack) {
  begin(kNoTail, 3);
  const Index had = cluster_->raft(third_).log().last_index();
  take_down(third_);
  propose(20);
  cut(leader_);
  store(leader_);
  Raft& leader = cluster_->raft(leader_);
  EXPECT_EQ(leader.log().size(), 0U);
  EXPECT_EQ(leader.log().stored_base(), had);
  cluster_->boot(third_);
  cluster_->run(3s);
  EXPECT_TRUE(members_without_snapshot(leader, cluster_->now()).empty());
  std::vector<Index> needed;
  leader.add_stored_needs(needed);
  ASSERT_EQ(needed, std::vector{had.next()});
  cluster_->step(leader_, [&](Raft& raft, RaftOutput& out) {
    raft.load(cluster_->now(), std::vector((*cluster_)[leader_].log), out);
  });
  cluster_->run(1s);
  EXPECT_EQ(cluster_->raft(third_).commit(), leader.commit());
}

TEST_F(RaftCompaction, AnOverloadedFollowerFallsBehindAndDelaysOnlyAMajorityThatNeedsIt) {
  begin(kNoTail, 3);
  const auto set_overloaded = [&](size_t i, bool is) {
    cluster_->step(i, [&](Raft& raft, RaftOutput& out) { raft.set_overloaded(is, out); });
    cluster_->deliver();
  };
  const Raft& leader = cluster_->raft(leader_);
  set_overloaded(third_, true);
  propose(100);
  EXPECT_EQ(leader.commit(), leader.log().last_index());
  EXPECT_LT(cluster_->raft(third_).log().last_index(), Index{50});
  set_overloaded(other_, true);
  propose(1);
  EXPECT_LT(leader.commit(), leader.log().last_index());
  set_overloaded(third_, false);
  EXPECT_EQ(leader.commit(), leader.log().last_index());
}

// While a member receives a snapshot, the entries after the snapshot are kept, even above the limit.
TEST_F(RaftCompaction, EntriesAfterASnapshotInTransferStay) {
  begin({0, 0, 1000}, 3);
  take_down(third_);
  propose(20);
  cut(leader_);
  const Index state = cluster_->raft(leader_).commit();
  held_after_ = state;
  propose(50);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), state);
  held_after_.reset();
  cut(leader_);
  EXPECT_GT(cluster_->raft(leader_).log().base_index(), state);
}

// A replica that loads its snapshot is no member, and no observer either.
TEST_F(RaftCompaction, EntriesAfterAHeldSnapshotStayAlthoughAllMembersHaveThem) {
  begin(kNoTail, 5);
  held_after_ = cluster_->raft(leader_).commit();
  propose(5);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), *held_after_);
}

TEST_F(RaftCompaction, EntriesThatTheArchiveLacksStayUpToTheLimit) {
  begin({0, 0, 2000}, 5);
  const Log& log = cluster_->raft(leader_).log();
  archived_ = cluster_->raft(leader_).commit();
  propose(10);
  cut(leader_);
  EXPECT_EQ(log.base_index(), *archived_);
  propose(10);
  cut(leader_);
  EXPECT_GT(log.base_index(), *archived_);
  EXPECT_LE(log.bytes(), 2000U);
}

TEST_F(RaftCompaction, AFullDiskKeepsNothingForTheArchive) {
  begin(kNoTail, 10);
  archived_ = Index{2};
  cluster_->raft(leader_).set_log_space(limits::kLogMarginBytes);
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), cluster_->raft(leader_).commit());
}

TEST_F(RaftCompaction, AMemberThatNeedsRemovedEntriesNeedsASnapshot) {
  begin({0, 0, 1000}, 3);
  take_down(third_);
  propose(20);
  cut(leader_);
  const auto behind = [&] { return members_without_snapshot(cluster_->raft(leader_), cluster_->now()); };
  EXPECT_TRUE(behind().empty()) << "who is not there needs nothing";
  cluster_->boot(third_);
  cluster_->step(leader_, [&](Raft& raft, RaftOutput& out) {
    raft.link_up(cluster_->now(), RaftCluster::name(third_), Incarnation{third_ + 1}, out);
  });
  cluster_->deliver();
  cluster_->run(1s);
  EXPECT_EQ(behind(), std::vector<NodeId>{RaftCluster::name(third_)});
  EXPECT_TRUE(members_without_snapshot(cluster_->raft(other_), cluster_->now()).empty())
      << "it does not lead";
  const auto health = member_health(cluster_->raft(leader_), cluster_->now());
  EXPECT_GT(health.at(RaftCluster::name(third_)).lag, limits::kPromoteLagEntriesMax)
      << "however few entries there are, it has not caught up";
}

// With the snapshot, the member continues normally.
TEST_F(RaftCompaction, AMemberThatInstalledASnapshotContinues) {
  begin({0, 0, 1000}, 3);
  take_down(third_);
  propose(20);
  cut(leader_);
  cluster_->boot(third_);
  cluster_->run(3s);
  (*cluster_)[third_].log = (*cluster_)[leader_].log;
  (*cluster_)[third_].checkpoint_store = cluster_->raft(leader_).log().base_index();
  cluster_->boot(third_);
  cluster_->run(3s);
  propose(2);
  cluster_->run(1s);
  const size_t leader = cluster_->leader();
  EXPECT_EQ(cluster_->raft(third_).log().last_index(), cluster_->raft(leader).log().last_index());
  EXPECT_EQ(cluster_->raft(third_).commit(), cluster_->raft(leader).commit());
}

// A leader that knows nothing about a follower may probe below the follower's base. Everything there is
// committed, so it matches.
TEST_F(RaftCompaction, AFollowerKnowsWhatItRemoved) {
  begin(kNoTail, 10);
  cluster_->run(300ms);
  cut(other_);
  const Index base = cluster_->raft(other_).log().base_index();
  ASSERT_GT(base, Index{5});
  const std::vector<Entry>& log = (*cluster_)[leader_].log;
  const Term term = cluster_->raft(leader_).term();
  const auto ask = [&](uint64_t prev, uint64_t count) {
    AppendRequest append{Index{prev}, log[prev - 1].term, Index{1}, {}};
    for (uint64_t i = 0; i < count; ++i) append.entries.push_back(log[prev + i]);
    const std::vector<test::Send> sent = cluster_->tell(other_, leader_, term, append);
    EXPECT_EQ(sent.size(), 1U);
    return std::get<AppendResponse>(sent.front().message.body);
  };
  AppendResponse answer = ask(2, 0);
  EXPECT_TRUE(answer.success);
  EXPECT_EQ(answer.match, base);
  answer = ask(2, 2);
  EXPECT_TRUE(answer.success);
  EXPECT_EQ(answer.match, base);
  answer = ask(2, log.size() - 2);
  EXPECT_TRUE(answer.success);
  EXPECT_EQ(answer.match, Index{log.size()});
}

// All nodes start from checkpoint stores with different indexes.
TEST_F(RaftCompaction, AClusterContinuesFromItsCheckpoints) {
  begin(kNoTail, 20);
  cluster_->run(300ms);
  for (size_t i = 0; i < 3; ++i) {
    (*cluster_)[i].down = true;
    (*cluster_)[i].checkpoint_store = Index{5 + 5 * i};
  }
  for (size_t i = 0; i < 3; ++i) cluster_->boot(i);
  cluster_->run(3s);
  ASSERT_LT(cluster_->leader(), 3U);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(cluster_->raft(i).log().base_index(), Index{5 + 5 * i});
  propose(5);
  cluster_->run(300ms);
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(cluster_->raft(i).log().last_index(), cluster_->raft(0).log().last_index());
    EXPECT_EQ(cluster_->raft(i).commit(), cluster_->raft(0).log().last_index());
  }
}

// A member may have replaced entries since the report, unless they were committed then.
TEST_F(RaftCompaction, AFollowerRemovesOnlyWhatIsAppliedAndWasCommittedAtTheReport) {
  begin(kNoTail, 10);
  cluster_->run(300ms);
  Raft& follower = cluster_->raft(other_);
  Heartbeat heartbeat{{}, {}, Index{6}, {}, {}, {}, follower.leader_report()};
  (void)cluster_->tell(other_, leader_, follower.term(), heartbeat);
  follower.set_applied(Index{3});
  EXPECT_TRUE(compact_log(follower, cluster_->now(), retention_, {Index{9}}));
  EXPECT_EQ(follower.log().base_index(), Index{3});
  cut(other_);
  EXPECT_EQ(follower.log().base_index(), Index{6});
  const test::MutantGuard guard("kKeepWholeLog");
  cut(leader_);
  EXPECT_EQ(cluster_->raft(leader_).log().base_index(), Index{});
}

}  // namespace
}  // namespace patronus::log_compaction_test
