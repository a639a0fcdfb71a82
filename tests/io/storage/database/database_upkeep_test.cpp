// The files of the dashboard's database beside other programs: sizes, permissions, the heartbeat, and
// quarantined copies.
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "io/base/time_text.h"
#include "io/storage/database/database_files.h"
#include "io/storage/limits.h"
#include "tests/core/state/table_life.h"
#include "tests/io/storage/database_fixture.h"
#include "tests/io/storage/plain_files.h"

namespace patronus::database_upkeep_test {
namespace {

namespace fs = std::filesystem;
using test::open_database;

class DatabaseUpkeep : public testing::Test {
 protected:
  static void commit(Database& database, const std::vector<Row>& rows, int64_t wall_ms = 1) {
    ASSERT_TRUE(database.begin(false).ok() && database.put(rows).ok() &&
                database.commit({}, "a", wall_ms).ok());
  }

  const test::DatabaseDirectory directory;
  const std::string path = directory.path();
};

// A checkpoint by another program makes the file too short for a moment, again and again.
TEST_F(DatabaseUpkeep, AWrongSizeIsDamageOnlyIfItStays) {
  Database database = open_database(path);
  const uintmax_t size = fs::file_size(path);
  for (int round = 0; round < 3; ++round) {
    fs::resize_file(path, size);
    EXPECT_TRUE(database.check().ok() && !database.is_suspected());
    fs::resize_file(path, size - 1);
    for (int look = 1; look < limits::kDatabaseSuspicions; ++look)
      EXPECT_TRUE(database.check().ok() && database.is_suspected());
  }
  EXPECT_FALSE(database.check().ok());
}

TEST_F(DatabaseUpkeep, RowsThatVanishFromAllTablesAreMissedByTheProcessThatFilledThem) {
  const std::atomic<bool> go_on = false;
  Store store;
  test::TableLife(3).live(store, 100);
  {
    Database database = open_database(path);
    test::fill(database, store);
    commit(database, {{row_key(RowKind::kSite, std::string_view("never there")), std::nullopt}});
    EXPECT_EQ(database.check_all(go_on).message(), "");
    for (const std::string table : {"state_rows", "sites", "endpoints", "policies", "paths", "audit"})
      test::edit(path, "DELETE FROM " + table);
    EXPECT_EQ(database.check_all(go_on).error().kind, ErrorKind::kCorrupt);
  }
  Database next = open_database(path);
  commit(next, {});
  EXPECT_EQ(next.check_all(go_on).message(), "");
}

// The heartbeat shows the age of a restored copy.
TEST_F(DatabaseUpkeep, TheHeartbeatIsWrittenAtIntervalsAndAfterTheClockWentBack) {
  constexpr int64_t kStart = 1'700'000'000'000;
  const int64_t half = in_ms(limits::kProjectionHeartbeat) / 2;
  Database database = open_database(path);
  for (const auto& [now, expected] : {std::pair(0, 0), {1, 0}, {2, 2}, {3, 2}, {4, 4}, {-9, -9}}) {
    commit(database, {}, kStart + now * half);
    EXPECT_EQ(test::sql(path, "SELECT value FROM meta WHERE key = 'heartbeat_at'"),
              rfc3339(kStart + expected * half) + "\n");
  }
}

// The database has the hashes of passwords.
TEST_F(DatabaseUpkeep, AGroupMayBeAllowedToReadItButNotEverybody) {
  constexpr fs::perms kOwner = fs::perms::owner_read | fs::perms::owner_write;
  constexpr fs::perms kGroup = kOwner | fs::perms::group_read;
  (void)open_database(path);
  EXPECT_EQ(fs::status(path).permissions() & fs::perms::others_all, fs::perms::none);
  for (const auto& [set, kept] : {std::pair(kGroup | fs::perms::others_read, kOwner), {kGroup, kGroup}}) {
    fs::permissions(path, set);
    (void)open_database(path);
    EXPECT_EQ(fs::status(path).permissions(), kept);
  }
}

TEST_F(DatabaseUpkeep, TheWalIsLeftToLitestreamUntilItIsLarge) {
  Database database = open_database(path);
  const auto add = [&](std::string_view key, size_t bytes) {
    commit(database, {{row_key(RowKind::kKey, key), RowValue{std::string(bytes, 'v'), {}}}});
  };
  const uintmax_t empty = fs::file_size(path);
  add("a", limits::kDatabaseWalBytes / 2);
  EXPECT_EQ(fs::file_size(path), empty);
  add("b", limits::kDatabaseWalBytes / 2 + limits::kMiB);
  EXPECT_GT(fs::file_size(path), limits::kDatabaseWalBytes);
  const uintmax_t most = fs::file_size(path + "-wal");
  for (const char* key : {"c", "d", "e"}) add(key, 50'000);
  EXPECT_EQ(fs::file_size(path + "-wal"), most) << "its space is used again";
}

// The numbers reach two digits, where their order as text is another one.
TEST_F(DatabaseUpkeep, TheLatestQuarantinedOnesAreKeptWithAllTheirFiles) {
  const auto files_of = [&](const std::string& name) {
    const std::string file = directory.directory() + "/" + name;
    return std::vector{file, file + "-wal", file + "-shm",
                       directory.directory() + "/." + name + "-litestream/generation"};
  };
  const auto name_of = [](size_t number) { return "dashboard.db.damaged-" + std::to_string(number); };
  for (size_t number = 1; number <= 12; ++number) {
    fs::create_directory(directory.directory() + "/.dashboard.db-litestream");
    for (const std::string& file : files_of("dashboard.db")) test::put_file(file, name_of(number));
    EXPECT_EQ(*quarantine_database(path), name_of(number));
    for (const std::string& file : files_of("dashboard.db")) EXPECT_FALSE(fs::exists(file));
    for (size_t old = 1; old <= number; ++old) {
      for (const std::string& file : files_of(name_of(old)))
        EXPECT_EQ(test::content_of(file), old + limits::kQuarantinedMax > number ? name_of(old) : "") << file;
    }
  }
  EXPECT_EQ(*quarantine_database(path), "") << "there is no database";
}

}  // namespace
}  // namespace patronus::database_upkeep_test
