// The rules by which nodes upload to their archive, with the real tasks and a target in memory.
#include "io/services/backups/target_archiver.h"
#include "core/base/result.h"

#include <gtest/gtest.h>

#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::target_archiver_test {
namespace {

using namespace std::chrono_literals;
using namespace archived_history;
using Lane = api::TargetArchiver::Lane;

struct TestNode {
  NodeId id;
  bool leads = false;
  bool reaches_target = true;
  bool is_trusted = true;
  Log log{{}};
  Index checkpoint = {};
  std::optional<api::TargetArchiver> archiver = {};
  int appends = 0;
};

// Three nodes that have all entries at once. The first one leads.
class TargetArchivers : public ::testing::Test, archive::Machine, backup::Objects {
 protected:
  TargetArchivers() {
    target_.name = "file";
    target_.retention = 24h;
    target_.sync_interval = 1s;
    history_.grow_to(10);
    start_nodes();
  }
  void start_nodes() {
    nodes_ = {{"a", true}, {"b"}, {"c"}};
    for (TestNode& node : nodes_) node.log = Log(history_.entries);
  }

  // With a write in each second, if it `writes`.
  void run(Duration time, bool writes = false) {
    for (const Instant end = now_ + time; now_ < end;) {
      now_ = now_ + limits::kArchiveTick;
      history_.now = {history_.now.lease_ms + 100, history_.now.wall_ms + 100};
      if (writes && history_.now.lease_ms % 1'000 == 0) write();
      for (TestNode& node : nodes_) step(node);
    }
  }
  void write() {
    history_.grow_to(history_.last().value + 1);
    for (TestNode& node : nodes_) node.log.append({&history_.entries.back(), 1}, PersistId{++persists_});
  }
  void take_checkpoints() {
    for (TestNode& node : nodes_) node.checkpoint = history_.last();
  }
  void compact(TestNode& node) {
    node.log.persisted(PersistId{persists_});
    while (node.log.base_index() < node.log.last_index()) node.log.compact_first();
  }
  // As far as its archiver allows.
  void compact_unneeded(TestNode& node) {
    const Index last = node.archiver->needs_log_after(node.log).value_or(node.log.last_index());
    node.log.persisted(PersistId{persists_});
    while (node.log.base_index() < last) node.log.compact_first();
  }
  void write(int entries) {
    for (int i = 0; i < entries; ++i) write();
  }
  void remove_all(const std::string& folder) {
    std::erase_if(objects_.all, [&](const auto& one) { return one.first.find(folder) != std::string::npos; });
  }
  std::vector<archive::BaseName> bases() { return *archive::Archive(objects_, kCluster).bases(); }
  void expect_complete() {
    archive::Archive archive(objects_, kCluster, {keys_.front()});
    const auto result = replay_to(archive);
    ASSERT_TRUE(result.ok()) << result.message();
    EXPECT_EQ(result->state_hash, history_.hash(history_.last().value));
  }
  void expect_no_gap() {
    archive::Archive archive(objects_, kCluster, {keys_.front()});
    for (Index revision = bases().at(0).index; revision <= history_.last(); revision = revision.next()) {
      const auto result = replay_to(archive, {.revision = revision});
      ASSERT_TRUE(result.ok()) << "revision " << revision.value << ": " << result.message();
    }
  }

  ArchivedHistory history_{0};
  sim::MemoryObjects objects_;
  backup::Target target_;
  ArchivePace pace_;
  archive::KeyRing keys_{key_named('a')};
  std::vector<TestNode> nodes_;
  Duration list_delay_{};
  int writes_ = 0;

 private:
  void step(TestNode& node) {
    const api::ArchivedNode view{.log = node.log,
                                 .cluster = kCluster,
                                 .applied = history_.last(),
                                 .state_hash = history_.hash(history_.last().value),
                                 .checkpoint = node.checkpoint,
                                 .leads = node.leads,
                                 .is_fresh = true,
                                 .is_trusted = node.is_trusted,
                                 .rank = static_cast<size_t>(&node - nodes_.data()),
                                 .secret = keys_.front().secret,
                                 .now = now_,
                                 .cluster_time = history_.now};
    if (!node.archiver) node.archiver.emplace(target_, false, pace_, view);
    for (const Lane lane : {Lane::kLog, Lane::kBulk}) {
      std::optional<archive::Task> task = node.archiver->next(lane, view);
      if (!task) continue;
      node.appends += node.reaches_target && std::holds_alternative<archive::Append>(*task) ? 1 : 0;
      copied_ = node.checkpoint;
      const archive::Job job{1, 0, target_, {}, kCluster, node.id, keys_, std::move(*task)};
      node.archiver->finish(lane,
                            node.reaches_target ? archive::run(job, *this, *this)
                                                : archive::JobResult{1, Error::temporary("away")},
                            view);
    }
    if (node.archiver->take_checkpoint_wish()) node.checkpoint = history_.last();
  }

  // Machine
  Result<archive::BaseSource> copy_state() override { return history_.state(copied_.value); }
  Result<> write_snapshot(std::string_view) override { return {}; }
  Result<> keep_snapshot(const Snapshot&) override { return {}; }
  archive::ReplayHooks replay_hooks() override { return {}; }
  // Objects
  Result<backup::Listing> list(const std::string& folder) override {
    return objects_.list_some(folder, [&](const std::string& name) { return listed_from_[name] <= now_; });
  }
  Result<> write(const std::string& name, std::string_view bytes) override {
    ++writes_;
    listed_from_[name] = now_ + list_delay_;
    return objects_.write(name, bytes);
  }
  Result<std::optional<std::string>> read(const std::string& name, size_t most) override {
    return objects_.read(name, most);
  }
  Result<> remove(const std::string& name) override { return objects_.remove(name); }

  Instant now_ = Instant{} + 1h;
  uint64_t persists_ = 0;
  Index copied_;
  std::map<std::string, Instant> listed_from_;
};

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
  EXPECT_NE(nodes_[0].archiver->problem().find("has no base yet"), std::string::npos);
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
    EXPECT_NE(node.archiver->problem().find("can't be reached: away"), std::string::npos);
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

TEST_F(TargetArchivers, ABaseIsDueByAgeOnlyIfSomethingHasChanged) {
  pace_.base_interval_max = 2min;
  run(3min);
  EXPECT_EQ(bases().size(), 1U);
  write();
  take_checkpoints();
  run(2s);
  EXPECT_EQ(bases().size(), 2U);
}

// All disks are put back to copies from revision 10.
class RolledBackArchivers : public TargetArchivers {
 protected:
  RolledBackArchivers() {
    run(100s, true);
    run(2s);
    const Stamp now = history_.now;
    history_ = ArchivedHistory(0);
    history_.grow_to(10);
    history_.now = now;
    start_nodes();
  }
};

TEST_F(RolledBackArchivers, ReportThatAndContinueBeyondTheOtherHistory) {
  const int before = writes_;
  run(90s, true);
  EXPECT_EQ(writes_, before);
  EXPECT_NE(nodes_[0].archiver->problem().find("rolled back"), std::string::npos);
  EXPECT_FALSE(nodes_[0].archiver->has(history_.last()));
  EXPECT_GE(nodes_[0].archiver->status().lag_ms, 80'000);
  run(20s, true);
  run(2s);
  expect_complete();
  EXPECT_TRUE(bases().back().follows_gap);
  EXPECT_EQ(nodes_[0].archiver->problem(), "");
}

TEST_F(RolledBackArchivers, ANewLeaderDoesNotJoinTheTwoHistories) {
  run(110s, true);
  remove_all(bases().back().path());
  start_nodes();
  run(5s, true);
  run(2s);
  expect_complete();
}

}  // namespace
}  // namespace patronus::target_archiver_test
