// An archive gives back each state, shows nothing of it without the secret, and names what is wrong with it.
#include <gtest/gtest.h>

#include "core/base/crc32c.h"
#include "core/base/protocol.h"
#include "io/base/time_text.h"
#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::archive_replay_test {
namespace {

using namespace archived_history;
using archive::Archive;
using archive::Point;

bool has(const std::string& text, const std::string& piece) { return text.contains(piece); }

// A base at revision 5, and the log up to 20 in three segments. They are in several folders.
class ArchiveReplay : public ::testing::Test {
 protected:
  explicit ArchiveReplay(int64_t step_ms = 100'000) : history_(step_ms) {
    history_.grow_to(30);
    base_ = add_base(archive_, history_.state(5));
    for (const uint64_t first : {6U, 11U, 16U})
      log_.push_back(add_segment(archive_, history_.segment(first, first + 4)));
  }

  void expect_state(const Point& point, uint64_t revision) {
    const auto result = replay_to(archive_, point);
    ASSERT_TRUE(result.ok()) << result.message();
    EXPECT_EQ(result->snapshot.index, Index{revision});
    EXPECT_EQ(result->state_hash, history_.hash(revision));
  }
  std::string refusal(const Point& point = {}) {
    const auto result = replay_to(archive_, point);
    return !result.ok() ? result.message() : "it was restored";
  }
  // The error has this text and names the time of `revision`, and exactly that time can be restored.
  void expect_named(const std::string& text, uint64_t revision, const Point& point = {}) {
    const std::string error = refusal(point);
    EXPECT_TRUE(has(error, text)) << error;
    const int64_t wall_ms = history_.stamp(revision).wall_ms;
    EXPECT_TRUE(error.ends_with(rfc3339(wall_ms) + " (revision " + std::to_string(revision) + ")")) << error;
    expect_state({.at_ms = parse_time(rfc3339(wall_ms))}, revision);
    expect_state({.revision = Index{revision}}, revision);
    EXPECT_TRUE(has(refusal({.revision = Index{revision + 1}}), text));
  }
  void damage(const std::string& name) { objects_.all.at(name).back() ^= 1; }
  archive::Verification verify() { return archive::verify(archive_, SIZE_MAX, {}); }

  ArchivedHistory history_;
  sim::MemoryObjects objects_;
  Archive archive_{objects_, kCluster, {key_named('a')}};
  std::string base_;
  std::vector<std::string> log_;
};

// Entries are 100 s apart. The clock is off by `error_ms` for the entries 13 and 14.
class WrongClock : public ::testing::TestWithParam<std::tuple<int64_t, uint64_t, uint64_t>> {};

TEST_P(WrongClock, DoesNotChangeWhatATimeMeans) {
  const auto [error_ms, entries_per_segment, second_base] = GetParam();
  ArchivedHistory history(100'000);
  history.grow_to(12);
  history.now.wall_ms += error_ms;
  history.grow_to(14);
  history.now.wall_ms -= error_ms;
  history.grow_to(29);
  sim::MemoryObjects objects;
  Archive archive{objects, kCluster, {key_named('a')}};
  for (const uint64_t base : {uint64_t{5}, second_base}) (void)add_base(archive, history.state(base));
  for (uint64_t first = 6; first <= 29; first += entries_per_segment)
    (void)add_segment(archive, history.segment(first, first + entries_per_segment - 1));
  for (uint64_t revision = 5; revision <= 29; ++revision) {
    const auto result =
        replay_to(archive, {.at_ms = kFirstWallMs + static_cast<int64_t>(revision) * 100'000 + 50'000});
    // While the clock was wrong, a refusal is right too.
    if (revision >= 13 && revision <= 14 && !result.ok()) continue;
    ASSERT_TRUE(result.ok()) << revision << ": " << result.message();
    EXPECT_EQ(result->snapshot.index, Index{revision});
  }
}

INSTANTIATE_TEST_SUITE_P(AheadAndBehind, WrongClock,
                         ::testing::Combine(::testing::Values(7'200'000, -7'200'000),
                                            ::testing::Values(1, 3, 24), ::testing::Values(5, 13, 20)));

TEST(TimeThatTheClockPassedTwice, IsRefused) {
  ArchivedHistory history(100'000);
  history.grow_to(10);
  history.now.wall_ms -= 400'000;
  history.grow_to(15);
  sim::MemoryObjects objects;
  Archive archive{objects, kCluster, {key_named('a')}};
  (void)add_base(archive, history.state(5));
  for (uint64_t index = 6; index <= 15; ++index) (void)add_segment(archive, history.segment(index, index));
  EXPECT_TRUE(replay_to(archive, {.at_ms = history.stamp(8).wall_ms}).is(ErrorKind::kInvalid));
  EXPECT_EQ(replay_to(archive, {.at_ms = history.stamp(6).wall_ms})->snapshot.index, Index{6});
}

TEST_F(ArchiveReplay, GivesEachRevisionAndEachTime) {
  (void)add_base(archive_, history_.state(13));
  for (uint64_t revision = 5; revision <= 20; ++revision) {
    expect_state({.revision = Index{revision}}, revision);
    expect_state({.at_ms = history_.stamp(revision).wall_ms}, revision);
    expect_state({.at_ms = history_.stamp(revision + 1).wall_ms - 1}, revision);
  }
  expect_state({}, 20);
  EXPECT_TRUE(has(refusal({.revision = Index{4}}), "before the start of the archive"));
  EXPECT_TRUE(has(refusal({.revision = Index{21}}), "past the end of the archive"));
  EXPECT_TRUE(verify().ok);
}

TEST_F(ArchiveReplay, YieldsTheSnapshotThatANodeWouldMake) {
  std::string written;
  const auto result = archive::replay(archive_, {}, {}, [&](std::string_view bytes) {
    written += bytes;
    return Result<>();
  });
  const archive::BaseSource state = history_.state(20);
  std::string expected;
  ASSERT_EQ(state.read(0, state.snapshot.bytes, expected).message(), "");
  EXPECT_EQ(written, expected);
  EXPECT_EQ(result->snapshot, state.snapshot);
}

TEST_F(ArchiveReplay, NoNamespaceKeyOrValueIsReadable) {
  ASSERT_GT(objects_.all.size(), 5U);
  for (const auto& [name, bytes] : objects_.all) {
    for (const char* secret : {"orders", "customer", "confidential", "\x28\xb5\x2f\xfd" /* Zstandard */})
      EXPECT_FALSE(has(name + bytes, secret)) << name;
  }
  EXPECT_NE(archive::seal(key_named('a'), "place", "text"), archive::seal(key_named('a'), "place", "text"));
}

TEST_F(ArchiveReplay, NamesAFlippedByteAtEachPosition) {
  for (char& byte : objects_.all.at(log_[1])) {
    byte ^= 0x10;
    expect_named(log_[1] + " is corrupt", 10);
    byte ^= 0x10;
  }
}

TEST_F(ArchiveReplay, NamesAnObjectOfAnyWrongLength) {
  std::string& bytes = objects_.all.at(log_[1]);
  bytes += '\0';
  expect_named(log_[1] + " is corrupt", 10);
  for (bytes.pop_back(); !bytes.empty();) {
    bytes.pop_back();
    EXPECT_TRUE(has(refusal(), log_[1] + " is corrupt"));
  }
}

TEST_F(ArchiveReplay, NamesAMissingObject) {
  objects_.all.erase(log_[1]);
  expect_named("entries 11 to 15 are missing before object " + log_[2], 10);
  EXPECT_TRUE(verify().needs_base);
}

TEST_F(ArchiveReplay, NamesMissingEntriesBeforeALaterBase) {
  const std::string later = add_base(archive_, history_.state(25));
  expect_named("entries 21 to 25 are missing before base snapshot " + later, 20,
               {.at_ms = history_.stamp(23).wall_ms});
  expect_state({}, 25);
  EXPECT_FALSE(verify().ok);
  EXPECT_FALSE(verify().needs_base);
}

TEST_F(ArchiveReplay, NamesTwoSwappedObjects) {
  std::swap(objects_.all.at(log_[1]), objects_.all.at(log_[2]));
  expect_named(log_[1] + " was swapped: it holds the contents of " + log_[2], 10);
}

TEST_F(ArchiveReplay, NamesAnObjectOfAnotherCluster) {
  Archive other(objects_, ClusterId{{3, 4}}, archive_.keys());
  const std::string foreign = add_segment(other, history_.segment(11, 15));
  objects_.all.at(log_[1]) = objects_.all.at(foreign);
  expect_named(log_[1] + " was swapped: it holds the contents of " + foreign, 10);
}

TEST_F(ArchiveReplay, NamesTheSecretThatIsMissing) {
  Archive other(objects_, kCluster, {key_named('b')});
  EXPECT_TRUE(has(replay_to(other).message(), "a different cluster secret (fingerprint aaaaaaaaaaaa)"));
  (void)add_segment(other, history_.segment(21, 25));
  expect_named("a different cluster secret (fingerprint bbbbbbbbbbbb)", 20);
  Archive with_both(objects_, kCluster, {key_named('b'), key_named('a')});
  EXPECT_EQ(replay_to(with_both)->state_hash, history_.hash(25));
}

// A node may copy its checkpoint just after the switch, for a job that still has the earlier secret.
TEST_F(ArchiveReplay, OfTwoBasesOfOneStateThatWithTheActiveSecretIsTheNewer) {
  Archive earlier(objects_, kCluster, {key_named('b')});
  (void)add_base(earlier, history_.state(5));
  EXPECT_EQ(archive_.bases()->back().secret, key_named('a').secret);
  EXPECT_EQ(earlier.bases()->back().secret, key_named('b').secret);
  EXPECT_TRUE(verify().ok);
}

TEST_F(ArchiveReplay, NamesAnUnknownFormat) {
  std::string head = "PTRNARCH";
  Writer out(head);
  out.u32(2);
  out.bytes(key_named('a').secret);
  out.bytes(log_[1]);
  out.u32(crc32c(head));
  objects_.all.at(log_[1]) = head + "whatever follows";
  expect_named(log_[1] + " uses format 2", 10);
}

TEST_F(ArchiveReplay, StopsAtAnEntryOfAnUnknownVersion) {
  for (const int64_t later_ms : {0, 1}) {
    archive::Segment segment = history_.segment(21, 25);
    segment.entries[2].payload = Blob(std::string(1, static_cast<char>(protocol::kNewest + 1)));
    segment.entries[2].stamp.wall_ms = history_.stamp(22).wall_ms + later_ms;
    (void)add_segment(archive_, segment);
    expect_named("revision 23 uses cluster version " + std::to_string(protocol::kNewest + 1), 22);
  }
}

TEST_F(ArchiveReplay, NamesASegmentOfAnotherHistory) {
  archive::Segment segment = history_.segment(11, 15);
  segment.before.state_hash = 1;
  (void)add_segment(archive_, segment);
  expect_named("the hash chain is broken at revision 10", 10);
}

TEST_F(ArchiveReplay, PassesOverDuplicatesAndUsesThemAfterDamage) {
  const std::string same = add_segment(archive_, history_.segment(11, 15), "b");
  (void)add_segment(archive_, history_.segment(3, 8), "b");
  (void)add_segment(archive_, history_.segment(9, 18), "c");
  expect_state({}, 20);
  damage(log_[1]);
  expect_state({}, 20);
  damage(same);
  for (uint64_t revision = 5; revision <= 20; ++revision)
    expect_state({.revision = Index{revision}}, revision);
}

TEST_F(ArchiveReplay, UsesAnEarlierBaseIfTheNewestIsDamaged) {
  (void)add_base(archive_, history_.state(13));
  const std::string part = archive_.full_name(archive_.bases()->back().part_path(1));
  damage(part);
  std::string warning;
  const auto result = replay_to(archive_, {}, {.warn = [&](const std::string& line) { warning = line; }});
  EXPECT_EQ(result->base, Index{5});
  EXPECT_EQ(result->state_hash, history_.hash(20));
  EXPECT_TRUE(has(warning, part + " is corrupt")) << warning;
  EXPECT_TRUE(verify().needs_base);
  damage(base_);
  EXPECT_TRUE(has(refusal(), "nothing can be restored"));
}

TEST_F(ArchiveReplay, NeverFallsBackToABaseOfALaterTime) {
  (void)add_base(archive_, history_.state(13));
  const archive::BaseName damaged{Index{15}, history_.stamp(6), 1, false, key_named('a').secret};
  objects_.all[archive_.full_name(damaged.path())] = "";
  expect_state({.at_ms = history_.stamp(8).wall_ms}, 8);
}

TEST_F(ArchiveReplay, VerificationComparesTheHashAtTheNextBase) {
  ArchivedHistory other(100'000);
  other.grow_to(12);
  other.write(PutOp{"orders", "another", Blob("value"), "", {}});
  const std::string base = add_base(archive_, other.state(13));
  const archive::Verification found = verify();
  EXPECT_FALSE(found.ok);
  EXPECT_TRUE(has(found.detail, "the replayed log does not match base snapshot " + base)) << found.detail;
}

TEST_F(ArchiveReplay, VerificationAcceptsAGapThatABaseHasMended) {
  (void)add_base(archive_, history_.state(25), true);
  const archive::Verification found = verify();
  EXPECT_TRUE(found.ok);
  EXPECT_TRUE(has(found.detail, "known gap")) << found.detail;
}

TEST_F(ArchiveReplay, VerificationWithoutMemoryStillFindsDamage) {
  const archive::ReplayHooks hooks{.has_memory = [](uint64_t) { return false; }};
  EXPECT_TRUE(has(archive::verify(archive_, SIZE_MAX, hooks).detail, "replay was skipped"));
  damage(log_[2]);
  EXPECT_FALSE(archive::verify(archive_, SIZE_MAX, hooks).ok);
}

TEST_F(ArchiveReplay, VerificationPassesOverWhatAnotherNodePrunesMeanwhile) {
  (void)add_base(archive_, history_.state(18));
  Archive other(objects_, kCluster);
  const auto prunes = [&](const std::string&) { (void)archive::prune(other, history_.now, Duration{}); };
  const archive::Verification found = archive::verify(archive_, SIZE_MAX, {.progress = prunes});
  EXPECT_TRUE(found.ok) << found.detail;
  EXPECT_FALSE(objects_.all.contains(base_));
}

}  // namespace
}  // namespace patronus::archive_replay_test
