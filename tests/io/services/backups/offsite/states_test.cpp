// Whole copies of the state: which targets get them, their parts, and how verification judges them.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/state/command.h"
#include "io/base/time_text.h"
#include "io/services/backups/offsite/node_state.h"
#include "io/services/backups/offsite/restore_lost.h"
#include "io/services/backups/offsite/state_schedule.h"
#include "io/services/backups/offsite/verify_keys.h"
#include "io/storage/archive/file_objects.h"
#include "io/storage/archive/names.h"
#include "io/storage/checkpoint/load_state.h"
#include "tests/io/storage/stored_states.h"

namespace patronus::backup::states_test {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using stored_states::kCluster;

class StateCopies : public ::testing::Test {
 protected:
  StateCopies() {
    std::string pattern = ::testing::TempDir() + "patronus-states-XXXXXX";
    home_ = ::mkdtemp(pattern.data());
    fs::create_directory(home_ + "/data");
    targets_.push_back({"near", open_file_objects(home_ + "/near"), [this] { return archived_; }});
    wish_.data_directory = home_ + "/data";
    wish_.file = home_ + "/state";
    wish_.place = {.kept = 2, .part_bytes = 4'096};
    wish_.archive_patience = {};
    write_keys(20, 60min);
  }
  void TearDown() override { fs::remove_all(home_); }

  // The node applies entries that were made this long ago, and writes a checkpoint.
  void write_keys(int count, Duration ago) {
    for (int i = 0; i < count; ++i) {
      const uint64_t n = store_.applied().next().value;
      const PutOp put{"n", "key " + std::to_string(n), Blob(std::string(1000, 'v')), "", std::nullopt};
      apply(EntryKind::kCommand, encode_command({{stored_states::kGiver, n, n}, {}, put, {}}), ago);
    }
    checkpoint();
  }
  void write_no_key(Duration ago) {
    apply(EntryKind::kLeader, "", ago);
    checkpoint();
  }
  void apply(EntryKind kind, std::string payload, Duration ago) {
    Stamp stamp;
    stamp.wall_ms = now_ms_ - in_ms(ago);
    (void)store_.apply({store_.applied().next(), Term{1}, kind, stamp, Blob(std::move(payload))});
  }
  void checkpoint() {
    fs::remove(checkpoint_path(wish_.data_directory));
    stored_states::write_checkpoint(checkpoint_path(wish_.data_directory), stored_states::kGiver, store_);
    wish_.database = {kCluster, "a", store_.applied(), Term{1}, store_.base().stamp};
  }

  // The node has applied a later entry, so the copy is as old as the checkpoint.
  StatePut copy() {
    StateWish wish = wish_;
    wish.database.applied = wish.database.applied.next();
    return copy_state(wish, targets_).front();
  }
  std::vector<StateObject> listed() { return *list_states(*targets_[0].objects, kCluster, "a"); }
  // "ok: " or "NOT OK: ", and the detail.
  std::string verified() {
    Verify what;
    what.data_directory = wish_.data_directory;
    what.scratch = home_;
    what.state_interval = 1min;
    what.archive_patience = {};
    const KeysReport report = verify_keys(what, wish_.database, targets_[0]);
    return (report.ok ? "ok: " : "NOT OK: ") + report.detail;
  }
  void expect_verified(const std::string& begin, const std::string& part) {
    const std::string text = verified();
    EXPECT_TRUE(text.starts_with(begin) && text.contains(part)) << text;
  }
  fs::path parts_of(const StateObject& state) const {
    return fs::path(home_ + "/near/" + state.name).replace_extension();
  }

  const int64_t now_ms_ = wall_now_ms();
  std::string home_;
  Store store_ = stored_states::state_of(1);
  Index archived_;
  std::vector<StateTarget> targets_;
  StateWish wish_;
};

TEST_F(StateCopies, ComeBackFromPartsAndFromOneObject) {
  for (const size_t part_bytes : {size_t{4'096}, limits::kBackupStatePartBytes}) {
    wish_.place.part_bytes = part_bytes;
    write_keys(1, 0s);
    ASSERT_EQ(copy().fault, "");
    const StateObject state = listed().front();
    EXPECT_TRUE(state.name.ends_with(part_bytes == 4'096 ? ".parts" : ".snapshot")) << state.name;
    ASSERT_EQ(get_state(*targets_[0].objects, state, home_ + "/fetched").message(), "");
    EXPECT_EQ(check_snapshot(home_ + "/fetched")->keys, store_.keys());
    expect_verified("ok", "revision " + std::to_string(store_.applied().value));
  }
}

TEST_F(StateCopies, LeaveNoPartsOfOldOrInterruptedUploads) {
  ASSERT_EQ(copy().fault, "");
  const StateObject interrupted = listed().front();
  fs::remove(home_ + "/near/" + interrupted.name);
  EXPECT_TRUE(listed().empty());
  std::vector<fs::path> folders;
  for (int i = 0; i < 3; ++i) {
    write_keys(1, 0s);
    ASSERT_EQ(copy().fault, "");
    folders.push_back(parts_of(listed().front()));
  }
  EXPECT_EQ(listed().size(), 2U);
  EXPECT_FALSE(fs::exists(parts_of(interrupted)));
  EXPECT_FALSE(fs::exists(folders[0]));
  EXPECT_TRUE(fs::exists(folders[1]));
}

TEST_F(StateCopies, AreNotRepeatedForTheSameKeysWhileTheTargetHasThem) {
  const StatePut first = copy();
  EXPECT_EQ(first.keys_ms, now_ms_ - in_ms(60min));
  wish_.known = first.keys;
  write_no_key(10min);
  const StatePut same = copy();
  EXPECT_FALSE(same.is_copied);
  EXPECT_EQ(same.revision, store_.applied().value);
  EXPECT_EQ(same.keys_ms, now_ms_ - in_ms(10min));
  EXPECT_GE(copy_state(wish_, targets_).front().keys_ms, now_ms_ - in_ms(10s)) << "the node is idle";
  fs::remove(home_ + "/near/" + listed().front().name);
  EXPECT_TRUE(copy().is_copied);
}

TEST_F(StateCopies, EndWhileTheArchiveHasTheCheckpoint) {
  archived_ = store_.applied();
  const StatePut put = copy();
  EXPECT_EQ(put.revision, archived_.value);
  EXPECT_EQ(put.keys_ms, now_ms_ - in_ms(60min));
  EXPECT_FALSE(put.is_copied || fs::exists(wish_.file) || fs::exists(home_ + "/near"));
  expect_verified("ok", "the keys are archived");
  write_keys(1, 0s);
  expect_verified("NOT OK", "the keys have no backup");
  EXPECT_TRUE(copy().is_copied);
}

TEST_F(StateCopies, ResumeWhenTheArchiveAtTheTargetHasAGap) {
  targets_[0] = open_state_target(*parse_target("file://" + home_ + "/near"), kCluster);
  const auto archive_object = [&](const std::string& path) {
    ASSERT_EQ(targets_[0].objects->write(kCluster.hex() + "/archive/" + path, "x").message(), "");
  };
  const auto archive_last_entry = [&] {
    archive_object(archive::SegmentName{store_.applied(), store_.applied(), 0, now_ms_, 1, "a"}.path());
  };
  archive_object(
      archive::BaseName{store_.applied(), store_.base().stamp, 1, false, "0123456789abcdef"}.path());
  EXPECT_FALSE(copy().is_copied);
  write_keys(1, 0s);
  archive_last_entry();
  EXPECT_FALSE(copy().is_copied);
  write_keys(2, 0s);
  archive_last_entry();
  EXPECT_TRUE(copy().is_copied);
}

TEST_F(StateCopies, WaitForAnArchiveThatIsALittleBehind) {
  wish_.archive_patience = 1min;
  archived_ = Index{store_.applied().value - 2};
  targets_[0].archived = [this] { return archived_ = archived_.next(); };
  targets_.push_back({"far", open_file_objects(home_ + "/far"), [] { return Index{}; }});
  const std::vector<StatePut> puts = copy_state(wish_, targets_);
  EXPECT_FALSE(puts[0].is_copied);
  EXPECT_TRUE(puts[1].is_copied);
}

TEST_F(StateCopies, AreReportedForEachTarget) {
  std::ofstream(home_ + "/far") << "no directory";
  targets_.push_back({"far", open_file_objects(home_ + "/far"), [] { return Index{}; }});
  std::vector<TargetReport> reports(2);
  reports[0].name = "near";
  reports[1].name = "far";
  EXPECT_FALSE(take_puts(copy_state(wish_, targets_), reports));
  EXPECT_GT(reports[0].state_ms, 0);
  EXPECT_EQ(reports[1].state_ms, 0);
  EXPECT_NE(reports[1].state_fault, "");
  targets_[1].archived = [this] { return store_.applied(); };
  const std::optional<StateOutcome> outcome = take_puts(copy_state(wish_, targets_), reports);
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->kind, StateOutcome::Kind::kCopied);
  EXPECT_EQ(outcome->keys, keys_of_checkpoint(wish_.data_directory));
  EXPECT_GT(reports[1].state_ms, 0);
  EXPECT_EQ(reports[1].state_fault, "");
}

TEST_F(StateCopies, FailVerificationIfTheyAreFarBehindChangedKeys) {
  wish_.known = copy().keys;
  write_no_key(30min);
  expect_verified("ok", "old; the keys have not changed since");
  write_keys(1, 20min);
  expect_verified("NOT OK", "would lose 40m");
}

TEST_F(StateCopies, PassVerificationIfTheKeysChangedOnlyAMomentAgo) {
  wish_.known = copy().keys;
  write_no_key(1min);
  ASSERT_FALSE(copy().is_copied);
  write_keys(1, 0s);
  expect_verified("ok", "were still unchanged 1m");
}

TEST_F(StateCopies, FailVerificationIfAPartIsChangedOrMissing) {
  ASSERT_EQ(copy().fault, "");
  const StateObject state = listed().front();
  std::fstream(parts_of(state) / "000002", std::ios::in | std::ios::out) << "changed";
  expect_verified("NOT OK", "is corrupt");
  fs::remove(parts_of(state) / "000001");
  expect_verified("NOT OK", "000001 is missing");
  EXPECT_TRUE(get_state(*targets_[0].objects, state, home_ + "/fetched").is(ErrorKind::kCorrupt));
}

TEST(OldKeysWarning, ComesOnlyIfKeysAreMuchOlderThanTheRest) {
  EXPECT_EQ(old_keys_warning(0, in_ms(90s)), std::nullopt);
  EXPECT_NE(old_keys_warning(0, in_ms(90min)).value_or("").find("1h30m older"), std::string::npos);
}

}  // namespace
}  // namespace patronus::backup::states_test
