// The rules by which nodes upload to their archive.
#include "tests/io/services/backups/target_archivers.h"

#include "tests/mutant_guard.h"

namespace patronus::target_archivers {
namespace {

TEST_F(TargetArchivers, OnlyTheLeaderUploadsAndNothingWhileNothingChanges) {
  run(60s, true);
  run(2s);
  expect_complete();
  EXPECT_GE(nodes_[0].appends, 59);
  EXPECT_EQ(nodes_[1].appends + nodes_[2].appends, 0);
  const int before = writes_;
  run(20min);
  EXPECT_EQ(writes_, before);
  EXPECT_EQ(bases().size(), 1U);
  for (const TestNode& node : nodes_) {
    EXPECT_EQ(node.archiver->problem(), "");
    EXPECT_EQ(node.archiver->head(), history_.last());
  }
  EXPECT_TRUE(nodes_[0].archiver->status().verified->ok);
}

TEST_F(TargetArchivers, OneFollowerStandsInUntilTheLeaderIsBack) {
  run(10s, true);
  nodes_[0].reaches_target = false;
  run(60s, true);
  EXPECT_GT(nodes_[1].appends, 30);
  EXPECT_EQ(nodes_[2].appends, 0);
  run(2s);
  expect_complete();
  nodes_[0].reaches_target = true;
  run(20s, true);
  const int before = nodes_[1].appends;
  run(20s, true);
  EXPECT_EQ(nodes_[1].appends, before);
  EXPECT_EQ(bases().size(), 1U);
}

TEST_F(TargetArchivers, ANewLeaderContinuesAtTheEnd) {
  run(10s, true);
  nodes_[0].leads = false;
  write();
  nodes_[2].leads = true;
  run(300ms);
  expect_complete();
  EXPECT_EQ(nodes_[2].appends, 1);
}

TEST_F(TargetArchivers, ANodeThatIsNotTrustedUploadsNothing) {
  for (TestNode& node : nodes_) node.is_trusted = false;
  run(2min, true);
  EXPECT_EQ(writes_, 0);
  EXPECT_NE(nodes_[0].archiver->problem().find("has no base snapshot yet"), std::string::npos);
}

// The leader may store its first segment and fail before the follower lists again.
TEST_F(TargetArchivers, AFollowerKeepsItsLogWhileItSeesAnEmptyArchive) {
  nodes_[0].reaches_target = false;
  run(1s, true);
  EXPECT_EQ(nodes_[1].archiver->needs_log_after(nodes_[1].log), Index{});
  compact(nodes_[1]);
  EXPECT_EQ(nodes_[1].archiver->needs_log_after(nodes_[1].log), std::nullopt);
}

TEST_F(TargetArchivers, CatchesUpAfterAnOutageFromTheLogThatItKept) {
  run(10s, true);
  const Index archived = nodes_[0].archiver->head();
  for (TestNode& node : nodes_) node.reaches_target = false;
  run(2min, true);
  for (TestNode& node : nodes_) {
    EXPECT_LT(node.archiver->needs_log_after(node.log).value(), archived);
    EXPECT_NE(node.archiver->problem().find("is unreachable: away"), std::string::npos);
    node.reaches_target = true;
  }
  run(6s);
  expect_complete();
  EXPECT_EQ(bases().size(), 1U);
  EXPECT_EQ(nodes_[0].archiver->problem(), "");
}

TEST_F(TargetArchivers, ABaseFollowsAGap) {
  nodes_.resize(1);
  run(10s, true);
  nodes_[0].reaches_target = false;
  run(10s, true);
  compact(nodes_[0]);
  EXPECT_EQ(nodes_[0].archiver->needs_log_after(nodes_[0].log), std::nullopt);
  nodes_[0].reaches_target = true;
  run(10s, true);
  run(2s);
  expect_complete();
  ASSERT_EQ(bases().size(), 2U);
  EXPECT_TRUE(bases().back().follows_gap);
}

TEST_F(TargetArchivers, BelievesItsUploadsWhileListsAreLate) {
  nodes_.resize(1);
  list_delay_ = 25s;
  run(200s, true);
  EXPECT_LE(nodes_[0].appends, 201);
  EXPECT_EQ(bases().size(), 1U);
  EXPECT_EQ(nodes_[0].archiver->problem(), "");
}

TEST_F(TargetArchivers, SkipsNoEntryAfterUploadsThatSeemDeleted) {
  nodes_.resize(1);
  target_.sync_interval = 7s;
  run(10s, true);
  list_delay_ = 1h;
  for (int second = 0; second < 90; ++second) {
    run(1s, true);
    compact_unneeded(nodes_[0]);
  }
  run(8s);
  EXPECT_GT(bases().size(), 1U);
  expect_no_gap();
}

TEST_F(TargetArchivers, ANewLeaderSkipsNoEntryIfTheArchiveSeemsEmpty) {
  list_delay_ = 25s;
  run(3s, true);
  nodes_[0].leads = false;
  write(3);
  nodes_[2].leads = true;
  run(2s);
  expect_no_gap();
}

// The only node has restarted. Its log begins after the listed end of the archive, and before the real one.
class LateListArchivers : public TargetArchivers {
 protected:
  LateListArchivers() {
    nodes_.resize(1);
    run(5s, true);
    list_delay_ = 25s;
    run(5s, true);
    compact_unneeded(nodes_[0]);
    nodes_[0].archiver.reset();
    write(3);
  }
};

TEST_F(LateListArchivers, ALeaderContinuesWhereItsLogBegins) {
  run(2s);
  expect_no_gap();
}

TEST_F(LateListArchivers, AFollowerKeepsItsLog) {
  nodes_[0].leads = false;
  run(1s);
  compact_unneeded(nodes_[0]);
  nodes_[0].leads = true;
  run(2s);
  expect_no_gap();
}

TEST_F(TargetArchivers, AFollowerKeepsTheEntriesBetweenTheLastSegmentAndALaterBase) {
  target_.sync_interval = 1min;
  pace_.base_interval_max = 1s;
  run(2s);
  write(3);
  take_checkpoints();
  run(6s);
  ASSERT_EQ(bases().back().index, history_.last());
  compact_unneeded(nodes_[1]);
  nodes_[0].leads = false;
  nodes_[1].leads = true;
  run(2s);
  expect_no_gap();
}

TEST_F(TargetArchivers, UploadsADeletedLogAgain) {
  nodes_.resize(1);
  run(100s, true);
  remove_all("/log/");
  run(100s, true);
  run(2s);
  expect_complete();
  EXPECT_EQ(bases().size(), 1U);
}

TEST_F(TargetArchivers, BeginsAgainIfAllWasDeleted) {
  run(10s, true);
  remove_all("/archive/");
  run(100s, true);
  run(2s);
  expect_complete();
}

TEST_F(TargetArchivers, ABaseFollowsTheDamageThatAVerificationFinds) {
  run(10s, true);
  run(2s);
  objects_.all.rbegin()->second.back() ^= 1;
  nodes_[0].archiver->request_verification(1);
  run(100ms);
  EXPECT_FALSE(nodes_[0].archiver->status().verified->ok);
  run(40s);
  expect_complete();
  EXPECT_EQ(nodes_[0].archiver->problem(), "");
}

TEST_F(TargetArchivers, ABaseFollowsASwitchOfTheSecret) {
  run(10s, true);
  write();
  keys_.insert(keys_.begin(), key_named('b'));
  run(2s);
  expect_complete();
  const std::vector<contract::SecretSpan> spans = nodes_[0].archiver->status().secrets;
  ASSERT_EQ(spans.size(), 2U);
  EXPECT_EQ(spans.back().fingerprint, key_named('b').secret);
  EXPECT_GT(nodes_[0].archiver->status({key_named('b')}).restorable_from.unix_ms, 0);
}

TEST_F(TargetArchivers, WithoutThatBaseOnlyTheOldSecretRestores) {
  const test::MutantGuard guard("kNoBaseAfterSwitch");
  run(10s, true);
  write();
  keys_.insert(keys_.begin(), key_named('b'));
  run(2s);
  EXPECT_EQ(nodes_[0].archiver->status({key_named('b')}).restorable_from.unix_ms, 0);
}

TEST_F(TargetArchivers, ABaseIsDueWhenTheLogIsAsLargeAsTheState) {
  pace_.log_bytes_min = 1;
  history_.grow_to(300);
  start_nodes();
  run(70s, true);
  take_checkpoints();
  run(40s);
  ASSERT_EQ(bases().size(), 1U);
  run(900s, true);
  EXPECT_EQ(bases().size(), 2U);
  EXPECT_FALSE(bases().back().follows_gap);
}

TEST_F(TargetArchivers, ABaseIsDueByWorkAlsoAfterAChangeOfTheLeader) {
  run(20s, true);
  for (const size_t leader : {1U, 2U}) {
    const size_t before = bases().size();
    work_ += pace_.log_work_min - 1;
    run(20s, true);
    for (TestNode& node : nodes_) node.leads = &node == &nodes_[leader];
    run(20s, true);
    EXPECT_EQ(bases().size(), before);
    ++work_;
    run(20s, true);
    ASSERT_EQ(bases().size(), before + 1);
    EXPECT_FALSE(bases().back().follows_gap);
  }
  run(2s);
  expect_complete();
}

TEST_F(TargetArchivers, ALargerBaseWaitsForMoreWork) {
  pace_.log_work_min = 1;
  run(10s, true);
  work_ = bases().back().bytes * pace_.work_per_base_byte - 1;
  run(10s, true);
  EXPECT_EQ(bases().size(), 1U);
  ++work_;
  run(1s);
  EXPECT_EQ(bases().size(), 2U);
}

TEST_F(TargetArchivers, LastingWorkCausesABurstOfBasesAndThenOneAMinute) {
  nodes_.resize(1);
  const auto work_for = [&](Duration time) {
    for (; time > 0s; time -= 2s) {
      work_ += pace_.log_work_min;
      run(2s, true);
    }
  };
  work_for(30s);
  EXPECT_EQ(bases().size(), pace_.base_burst);
  work_for(15min);
  EXPECT_EQ(bases().size(), pace_.base_burst + 15);
}

TEST_F(TargetArchivers, ABaseIsDueByAgeOnlyIfSomethingHasChanged) {
  pace_.base_interval_max = 2min;
  run(3min);
  EXPECT_EQ(bases().size(), 1U);
  write();
  take_checkpoints();
  run(2s);
  EXPECT_EQ(bases().size(), 2U);
}

}  // namespace
}  // namespace patronus::target_archivers
