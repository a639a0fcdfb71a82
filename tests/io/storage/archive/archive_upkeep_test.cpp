// What retention removes of an archive, how far a survey finds it to reach, and the list of its changes.
#include <gtest/gtest.h>

#include "core/state/accounts/api_token.h"
#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::archive_upkeep_test {
namespace {

using namespace std::chrono_literals;
using namespace archived_history;
using Lines = std::vector<std::string>;

constexpr int64_t kYearMs = 365LL * 86'400'000;

// An entry every minute, bases at 10, 20 and 30, and segments of five entries up to 40.
class ArchiveUpkeep : public ::testing::Test {
 protected:
  ArchiveUpkeep() {
    history_.grow_to(40);
    for (const uint64_t index : {10U, 20U, 30U}) (void)add_base(archive_, history_.state(index));
    for (uint64_t first = 6; first < 40; first += 5)
      log_.push_back(add_segment(archive_, history_.segment(first, first + 4)));
  }
  // Returns the oldest revision that is left.
  uint64_t prune(const Stamp& now, Duration retention) {
    EXPECT_FALSE(archive::prune(archive_, now, retention)->has_more);
    const uint64_t oldest = archive_.bases()->front().index.value;
    for (uint64_t revision = oldest; revision <= 40; ++revision)
      EXPECT_TRUE(replay_to(archive_, {.revision = Index{revision}}).ok()) << revision;
    return oldest;
  }
  archive::Coverage survey(const archive::Head& known = {}) { return *archive::survey(archive_, known, "a"); }

  ArchivedHistory history_{60'000};
  sim::MemoryObjects objects_;
  archive::Archive archive_{objects_, kCluster, {key_named('a')}};
  Lines log_;
};

TEST_F(ArchiveUpkeep, KeepsWhatTheOldestPromisedSecondNeeds) {
  EXPECT_EQ(prune(history_.now, 20min + 1ms), 10U);
  EXPECT_EQ(prune(history_.now, 20min), 20U);
  EXPECT_FALSE(objects_.all.contains(log_[1]));
  EXPECT_EQ(archive_.list(archive::kPartsFolder)->folders.size(), 2U);
  EXPECT_EQ(prune({kYearMs, kFirstWallMs + kYearMs}, 1min), 30U);
}

TEST_F(ArchiveUpkeep, AClockThatJumpsRemovesNothing) {
  const size_t objects = objects_.all.size();
  EXPECT_EQ(prune({history_.now.lease_ms, history_.now.wall_ms + kYearMs}, 1h), 10U);
  EXPECT_EQ(prune({history_.now.lease_ms, history_.now.wall_ms - kYearMs}, 1min), 10U);
  EXPECT_EQ(objects_.all.size(), objects);
}

TEST_F(ArchiveUpkeep, LeavesOtherClustersAndStrangeObjectsAlone) {
  archive::Archive other(objects_, ClusterId{{3, 4}}, archive_.keys());
  const Lines kept{add_segment(other, history_.segment(2, 3)), archive_.full_name("bases/notes")};
  objects_.all[kept[1]] = "text";
  EXPECT_EQ(prune(history_.now, 1min), 30U);
  for (const std::string& name : kept) EXPECT_TRUE(objects_.all.contains(name)) << name;
}

TEST_F(ArchiveUpkeep, ASurveyEndsBeforeAGapUntilAnotherNodeClosesIt) {
  objects_.all.erase(log_[5]);
  const archive::Coverage found = survey();
  EXPECT_EQ(found.head.index, Index{30});
  EXPECT_EQ(found.tip->last, Index{40});
  (void)add_segment(archive_, history_.segment(28, 37), "b");
  EXPECT_EQ(survey(found.head).head.index, Index{40});
  EXPECT_EQ(survey(found.head).by_others, Index{37});
}

TEST_F(ArchiveUpkeep, ASurveyNoticesThatTheKnownEndWasDeleted) {
  const archive::Head known = survey().head;
  EXPECT_EQ(known.index, Index{40});
  objects_.all.erase(log_.back());
  EXPECT_EQ(survey(known).head.index, Index{35});
}

class ArchiveChanges : public ::testing::Test {
 protected:
  void put(const std::string& user, const std::string& ns) {
    history_.write(PutOp{ns, "key", Blob("value"), "", {}}, Authority{"", user});
  }
  void run_redis(const std::string& application, std::string_view name) {
    std::string commands;
    redis::pack(commands, {name});
    history_.write(RedisOp{.application = application, .units = {{0, Blob(std::move(commands))}}},
                   Authority{"", "token"});
  }
  void store(uint64_t first, uint64_t last) { (void)add_segment(archive_, history_.segment(first, last)); }
  // Of all pages.
  Lines changes(archive::ChangeQuery query = {}) {
    Lines lines;
    pages_ = 0;
    do {
      const archive::ChangePage page = *archive::list_changes(archive_, query);
      for (const archive::Change& change : page.changes)
        lines.push_back(std::to_string(change.revision.value) + " " + change.caller + " " + change.ns + " " +
                        change.operation + " " + std::to_string(change.count));
      query.after = page.cursor;
      ++pages_;
    } while (query.after);
    return lines;
  }

  ArchivedHistory history_{250};
  sim::MemoryObjects objects_;
  archive::Archive archive_{objects_, kCluster, {key_named('a')}};
  int pages_ = 0;
};

TEST_F(ArchiveChanges, CountsByCallerNamespaceAndSecond) {
  for (int i = 0; i < 4; ++i) put("ann", "shop");
  put("bob", "shop");
  put("ann", "blog");
  history_.grow_to(9);  // without a caller
  store(2, 4);
  store(3, 9);
  EXPECT_EQ(changes(),
            (Lines{"2 ann shop put 2", "4 ann shop put 2", "6 bob shop put 1", "7 ann blog put 1"}));
  EXPECT_EQ(changes({.namespaces = {"blog"}}), Lines{"7 ann blog put 1"});
  EXPECT_EQ(changes({.since_ms = history_.stamp(5).wall_ms, .until_ms = history_.stamp(6).wall_ms}),
            (Lines{"5 ann shop put 1", "6 bob shop put 1"}));
  EXPECT_EQ(changes({.since_ms = history_.now.wall_ms + 1}), Lines{});
}

TEST_F(ArchiveChanges, ShowsTheRemovalOfAnApplicationInEachOfItsNamespaces) {
  history_.write(ApplicationOp{RemoveApplicationOp{"shop"}}, Authority{"", "ann"});
  store(2, 2);
  EXPECT_EQ(changes(), Lines{"2 ann shop remove application 1"});
  EXPECT_EQ(changes({.namespaces = {"shop.etcd"}}), Lines{"2 ann shop.etcd remove application 1"});
  EXPECT_EQ(changes({.namespaces = {"shop-3"}}), Lines{"2 ann shop-3 remove application 1"});
  EXPECT_EQ(changes({.namespaces = {"shopping"}}), Lines{});
}

TEST_F(ArchiveChanges, ShowsFlushallInEachDatabaseOfItsApplication) {
  run_redis("shop", "flushall");
  run_redis("shop", "flushdb");
  run_redis("blog", "flushall");
  store(2, 4);
  EXPECT_EQ(changes({.namespaces = {"shop"}}), (Lines{"2 token shop FLUSHALL 1", "3 token shop FLUSHDB 1"}));
  const std::string third = redis_database("shop", 3);
  EXPECT_EQ(changes({.namespaces = {third}}), Lines{"2 token " + third + " FLUSHALL 1"});
}

TEST_F(ArchiveChanges, NamesTheScopeThatUndoesEachChange) {
  run_redis("shop", "flushall");
  run_redis("shop", "del");
  history_.write(ApplicationOp{PutApplicationOp{"shop", {}, Index{1}}}, Authority{"", "ann"});
  history_.write(ApplicationOp{RemoveApplicationOp{"shop"}}, Authority{"", "ann"});
  store(2, 5);
  Lines scopes;
  const archive::ChangePage page = *archive::list_changes(archive_, {.namespaces = {"shop-3", "shop"}});
  for (const archive::Change& change : page.changes)
    scopes.push_back(change.undo.scope + " " + change.undo.name);
  EXPECT_EQ(scopes, (Lines{"app shop", "namespace shop", " ", "app shop"}));
}

TEST_F(ArchiveChanges, AClockThatWasAheadNeitherEndsTheListNorAddsToIt) {
  constexpr int64_t kAheadMs = 7'200'000;
  put("before", "shop");
  history_.now.wall_ms += kAheadMs;
  put("ahead", "shop");
  history_.now.wall_ms -= kAheadMs;
  put("after", "shop");
  store(2, 4);
  const int64_t end_ms = history_.now.wall_ms;
  EXPECT_EQ(changes({.until_ms = end_ms, .now = history_.now}),
            (Lines{"2 before shop put 1", "3 ahead shop put 1", "4 after shop put 1"}));
  EXPECT_EQ(changes({.since_ms = end_ms, .now = history_.now}), Lines{"4 after shop put 1"});
}

TEST_F(ArchiveChanges, ShowsAGapAndGoesOn) {
  for (int i = 0; i < 5; ++i) put("ann", "shop");
  store(2, 2);
  store(6, 6);
  EXPECT_EQ(changes(), (Lines{"2 ann shop put 1", "3   missing entries 3", "6 ann shop put 1"}));
}

TEST_F(ArchiveChanges, PagesHaveEachChangeOnce) {
  Lines all;
  while (history_.last() < Index{1'300}) {
    const std::string number = std::to_string(history_.last().value + 1);
    put("user" + number, "shop");
    all.push_back(number + " user" + number + " shop put 1");
    history_.now.lease_ms += 5'000;  // so that there are many folders
  }
  // The first page ends at its limit of rows, and the second at its limit of objects.
  store(2, 1'150);
  for (uint64_t index = 1'151; index <= 1'300; ++index) store(index, index);
  EXPECT_EQ(changes(), all);
  EXPECT_EQ(pages_, 3);
  EXPECT_EQ(changes({.since_ms = history_.stamp(1'299).wall_ms}), Lines(all.end() - 2, all.end()));
}

}  // namespace
}  // namespace patronus::archive_upkeep_test
