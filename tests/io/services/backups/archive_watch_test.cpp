// What nodes notice about their archive, how retention changes, and what the archive costs.
#include "tests/io/services/backups/target_archivers.h"

namespace patronus::target_archivers {
namespace {

bool has_text(const std::string& text, const std::string& part) { return text.contains(part); }

class WatchedArchive : public TargetArchivers {
 protected:
  std::string alarm() { return nodes_[0].archiver->alarm(); }
  // As `patronusctl backup resume`.
  void resume() {
    if (record_.writer == api::ArchiveRecord::Writer::kDisputed)
      record_.writer = api::ArchiveRecord::Writer::kResumed;
    record_.alarm.clear();
    record_.since_ms.reset();
  }
  // With a base in each minute.
  void run_with_bases(int minutes) {
    pace_.base_interval_max = 1min;
    for (int i = 0; i < minutes; ++i) {
      run(1min, true);
      take_checkpoints();
    }
  }
  void set_retention(Duration retention) {
    target_.retention = retention;
    for (TestNode& node : nodes_) node.archiver.reset();
  }
};

TEST_F(WatchedArchive, AnEmptiedBucketIsAnAlarmAlthoughItHeals) {
  run(2min, true);
  EXPECT_TRUE(nodes_[0].archiver->status().verified->ok);
  remove_all("/archive/");
  run(3min, true);
  run(2s);
  expect_complete();
  for (TestNode& node : nodes_) EXPECT_TRUE(has_text(node.archiver->alarm(), "has lost data")) << node.id;
  set_retention(24h);
  run(1s);
  EXPECT_NE(alarm(), "") << "it outlasts a restart";
  resume();
  run(10min, true);
  EXPECT_EQ(alarm(), "");
}

TEST_F(WatchedArchive, AllNodesKnowOfAVerificationAlsoAfterAllWereRestarted) {
  for (int start = 0; start < 2; ++start) {
    run(2min, true);
    for (TestNode& node : nodes_)
      EXPECT_NE(node.archiver->status().last_verified_at.unix_ms, 0) << node.id << start;
    for (TestNode& node : nodes_) node.archiver.reset();
  }
}

TEST_F(WatchedArchive, ADeletedPartOfTheBaseIsAnAlarmAndANewBaseFollows) {
  run(2min, true);
  remove_all("/parts/");
  run(3min, true);
  run(2s);
  EXPECT_TRUE(has_text(alarm(), "has lost data")) << alarm();
  expect_complete();
}

TEST_F(WatchedArchive, ADeletedOldBaseIsAnAlarm) {
  run_with_bases(5);
  remove_all(bases().front().path());
  run(3min, true);
  EXPECT_TRUE(has_text(alarm(), "data before")) << alarm();
}

TEST_F(WatchedArchive, AnInspectionFindsAHoleInTheLog) {
  pace_.inspection_interval = 10min;
  run_with_bases(5);
  objects_.all.erase(std::next(objects_.all.lower_bound(kCluster.hex() + "/archive/log/"), 100));
  run(12min, true);
  EXPECT_TRUE(has_text(alarm(), "has lost data")) << alarm();
}

TEST_F(WatchedArchive, ASegmentThatIsListedLateIsNoAlarmAlthoughVerificationsFail) {
  run_with_bases(3);
  auto late = objects_.all.extract(std::next(objects_.all.lower_bound(kCluster.hex() + "/archive/log/"), 20));
  for (const uint64_t request : {1U, 2U}) {
    nodes_[0].archiver->request_verification(request);
    run(2s, true);
    EXPECT_FALSE(nodes_[0].archiver->status(keys_).verified.value().ok) << request;
  }
  objects_.all.insert(std::move(late));
  run(1min, true);
  EXPECT_EQ(alarm(), "");
}

TEST_F(WatchedArchive, RetentionAndMergingAreNoAlarm) {
  target_.retention = 5min;
  pace_.prune_interval = pace_.inspection_interval = 1min;
  pace_.merging.span = pace_.merging.originals_kept = 1min;
  run_with_bases(20);
  EXPECT_LT(bases().size(), 10U);
  EXPECT_EQ(record_.alarm_at_ms, std::nullopt) << record_.alarm;
  run(2s);
  expect_no_gap();
}

TEST_F(WatchedArchive, ADirectoryThatIsNotMountedGetsNothing) {
  target_.kind = backup::TargetKind::kFile;
  run(1min, true);
  const auto share = std::exchange(objects_.all, {});
  set_retention(24h);
  run(3min, true);
  EXPECT_TRUE(objects_.all.empty());
  EXPECT_TRUE(has_text(nodes_[0].archiver->problem(), "Mount the share"));
  objects_.all = share;
  run(10s);
  expect_no_gap();
  EXPECT_EQ(nodes_[0].archiver->problem() + alarm(), "");
}

TEST_F(WatchedArchive, AShorterRetentionDeletesAfterAnHourAlsoAtAFullTarget) {
  run_with_bases(10);
  const size_t all = bases().size();
  is_full_ = true;
  set_retention(1min);
  run(10s, true);
  run(59min);
  EXPECT_EQ(bases().size(), all);
  EXPECT_TRUE(has_text(nodes_[0].archiver->status().warnings.back(), "will delete older backups at about"));
  run(2min);
  EXPECT_EQ(bases().size(), 1U);
  is_full_ = false;
  run(10s);
  expect_complete();
  EXPECT_EQ(alarm(), "");
}

TEST_F(WatchedArchive, KeysThatCannotDeleteGiveAWarningAndNoProblem) {
  refuses_removals_ = true;
  target_.retention = 1min;
  run_with_bases(12);
  EXPECT_EQ(nodes_[0].archiver->problem() + alarm(), "");
  EXPECT_TRUE(has_text(nodes_[0].archiver->status().warnings.at(0), "AccessDenied"));
}

TEST_F(WatchedArchive, FollowersListRarelyWhileTheLeaderReports) {
  const auto lists_in_half_an_hour = [&] {
    run(1min, true);
    const int before = lists_;
    run(30min, true);
    return lists_ - before;
  };
  pace_.merging.span = 24h;
  const int reported = lists_in_half_an_hour();
  reports_uploads_ = false;
  set_retention(24h);
  EXPECT_LT(10 * reported, lists_in_half_an_hour());
}

TEST_F(WatchedArchive, AnHourOfSegmentsBecomesOneObject) {
  nodes_.resize(1);
  size_t most = 0;
  for (int i = 0; i < 21; ++i) {
    run(10min, true);
    most = std::max(most, objects_.all.size());
  }
  EXPECT_LT(most, 7'600U);
  run(3h);
  EXPECT_LT(objects_.all.size(), 15U);
  expect_complete();
}

// A copy of the machine from revision 10 starts. The same happens when all disks are rolled back.
class CopiedMachine : public WatchedArchive {
 protected:
  CopiedMachine() {
    nodes_.resize(1);
    run(100s, true);
    run(2s);
    const Stamp now = history_.now;
    history_ = ArchivedHistory(0);
    history_.grow_to(10);
    history_.now = now;
    start_nodes();
    nodes_.resize(1);
  }
};

TEST_F(CopiedMachine, WritesNothingEvenWhenItsLogHasPassedTheArchive) {
  const auto before = objects_.all;
  run(5min, true);
  EXPECT_TRUE(objects_.all == before);
  EXPECT_TRUE(has_text(alarm(), "may be a clone")) << alarm();
  EXPECT_FALSE(nodes_[0].archiver->has(history_.last()));
}

TEST_F(CopiedMachine, ContinuesBeyondTheOtherHistoryWhenAnOperatorSaysSo) {
  run(5s, true);
  resume();
  run(30s, true);
  run(2s);
  expect_complete();
  EXPECT_TRUE(bases().back().follows_gap);
  EXPECT_EQ(nodes_[0].archiver->problem() + alarm(), "");
}

TEST_F(CopiedMachine, ANewLeaderDoesNotJoinTheTwoHistories) {
  run(5s, true);
  resume();
  run(30s, true);
  remove_all(bases().back().path());
  start_nodes();
  run(5s, true);
  run(2s);
  expect_complete();
}

}  // namespace
}  // namespace patronus::target_archivers
