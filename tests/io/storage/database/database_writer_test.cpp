// The database's thread: a database that is damaged, while the node runs or before, is quarantined and
// created again. Files of other programs stay untouched.
#include <gtest/gtest.h>

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <thread>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/node/database_copy.h"
#include "io/storage/database/database_writer.h"
#include "io/storage/limits.h"
#include "tests/core/state/table_life.h"
#include "tests/io/storage/database_fixture.h"
#include "tests/io/storage/plain_files.h"
#include "tests/no_descriptors.h"

namespace patronus::database_writer_test {
namespace {

using namespace std::chrono_literals;
using test::content_of;
using test::DatabaseDirectory;
using test::put_file;
using test::sql;

constexpr auto kPatience = 60s;

DatabaseLock lock(const std::string& path) {
  Result<DatabaseLock> taken = DatabaseLock::take(path);
  if (!taken.ok()) throw std::runtime_error(taken.message());
  return std::move(*taken);
}
std::string refusal(const std::string& path) {
  const Result<DatabaseLock> taken = DatabaseLock::take(path);
  return taken.message();
}
void zeros(const std::string& path) {
  const int fd = ::open(path.c_str(), O_WRONLY);
  const std::string bytes(limits::kMiB, '\0');
  ASSERT_EQ(::pwrite(fd, bytes.data(), bytes.size(), 0), static_cast<ssize_t>(bytes.size()));
  ::close(fd);
}

// Uses the writer as a node does.
class Keeper {
 public:
  explicit Keeper(const std::string& path, Duration check_interval = 1h)
      : writer_({path, "a", check_interval, 200ms}, lock(path), [] {}) {}

  void live(uint64_t entries) { life_.live(store_, entries); }
  // Works until the condition holds, judged by the writer's reports.
  template <typename Condition>
  bool work_until(Condition&& condition) {
    const auto end = std::chrono::steady_clock::now() + kPatience;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > end) return false;
      work();
      std::this_thread::sleep_for(1ms);
    }
    return true;
  }
  bool is_current() const { return projector_.is_current(store_); }
  const Store& store() const { return store_; }
  DatabaseFigures figures() const { return writer_.figures(); }

  std::vector<std::string> aside;
  std::vector<DatabaseReport> failures;
  size_t intact = 0;

 private:
  void work() {
    const auto time = std::chrono::steady_clock::now().time_since_epoch();
    const Instant now{std::chrono::duration_cast<std::chrono::nanoseconds>(time).count()};
    while (std::optional<DatabaseWriter::Answer> answer = writer_.take_answer()) {
      if (auto* quarantine = std::get_if<DatabaseWriter::Quarantine>(&*answer)) {
        aside.push_back(quarantine->text);
      } else if (auto* done = std::get_if<Projected>(&*answer)) {
        projector_.taken(done->opening, now);
      } else {
        const auto& report = std::get<DatabaseReport>(*answer);
        if (report.state == DatabaseState::kOpened) {
          projector_.opened(report.opening, store_);
        } else if (report.state == DatabaseState::kIntact) {
          ++intact;
        } else {
          projector_.lost(store_);
          failures.push_back(report);
        }
      }
    }
    Effects effects;
    projector_.step(now, store_, Index{}, effects);
    for (Effect& effect : effects) writer_.submit(std::move(std::get<Project>(effect)));
  }

  test::TableLife life_{11};
  Store store_;
  Projector projector_{16};
  DatabaseWriter writer_;
};

std::string rows_of(const std::string& path) {
  return sql(path, "SELECT hex(key), hex(value) FROM state_rows ORDER BY key");
}
std::string rows_of(const Store& store) {
  const DatabaseDirectory other;
  Database database = test::open_database(other.path());
  test::fill(database, store);
  return rows_of(other.path());
}

TEST(DatabaseWriterTest, FollowsTheState) {
  const DatabaseDirectory directory;
  Keeper keeper(directory.path());
  for (int i = 0; i < 10; ++i) {
    keeper.live(40);
    ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
    ASSERT_EQ(rows_of(directory.path()), rows_of(keeper.store()));
  }
  ASSERT_TRUE(keeper.work_until([&] { return keeper.intact > 0; }));
  EXPECT_TRUE(keeper.failures.empty());
  EXPECT_GE(keeper.figures().transactions, 10U);
  EXPECT_GT(keeper.figures().bytes, 0U);
}

TEST(DatabaseWriterTest, QuarantinesAndRebuildsADamagedDatabase) {
  const DatabaseDirectory directory;
  const std::string& path = directory.path();
  const std::string litestream = directory.directory() + "/.dashboard.db-litestream";
  Keeper keeper(path);
  keeper.live(300);
  ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  std::filesystem::create_directory(litestream);
  put_file(litestream + "/generation", "g1");
  zeros(path);
  // The full check is due in an hour, so the cheap check must find the damage.
  ASSERT_TRUE(keeper.work_until([&] { return !keeper.failures.empty(); }));
  EXPECT_EQ(keeper.failures[0].state, DatabaseState::kDamaged);
  ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  EXPECT_EQ(rows_of(path), rows_of(keeper.store()));
  ASSERT_EQ(keeper.aside.size(), 1U);
  EXPECT_NE(keeper.aside[0].find("dashboard.db.damaged-1"), std::string::npos) << keeper.aside[0];
  EXPECT_EQ(content_of(path + ".damaged-1").substr(0, 100), std::string(100, '\0'));
  EXPECT_TRUE(std::filesystem::exists(path + ".damaged-1-wal"));
  EXPECT_FALSE(std::filesystem::exists(litestream)) << "a new generation begins";
  EXPECT_EQ(content_of(directory.directory() + "/.dashboard.db.damaged-1-litestream/generation"), "g1");
  EXPECT_EQ(keeper.figures().rebuilt, 1U);
  keeper.live(50);
  ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  EXPECT_EQ(rows_of(path), rows_of(keeper.store()));
}

// If the process can't open more files, that doesn't mean that the database is damaged.
TEST(DatabaseWriterTest, MissingFileDescriptorsAreNotTakenForDamage) {
  const DatabaseDirectory directory;
  for (const bool is_there : {false, true}) {
    if (is_there) (void)test::open_database(directory.path());
    const NoDescriptors none;
    const Result<Database> opened = Database::open(directory.path());
    ASSERT_TRUE(!opened.ok());
    EXPECT_EQ(opened.error().kind, ErrorKind::kTemporary) << opened.message();
  }
}

TEST(DatabaseWriterTest, FindsAFlippedPageOnItsSchedule) {
  const DatabaseDirectory directory;
  Keeper keeper(directory.path(), 1s);
  keeper.live(2'000);
  ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  test::checkpoint(directory.path());
  const auto pages = std::filesystem::file_size(directory.path()) / kPageBytes;
  const int fd = ::open(directory.path().c_str(), O_WRONLY);
  const std::string bytes(kPageBytes, '\xa5');
  ASSERT_GT(::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(pages / 2 * kPageBytes)), 0);
  ::close(fd);
  ASSERT_TRUE(keeper.work_until([&] { return !keeper.aside.empty(); }));
  ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  EXPECT_EQ(rows_of(directory.path()), rows_of(keeper.store()));
}

TEST(DatabaseWriterTest, ReplacesADatabaseThatIsDamagedAtTheStart) {
  const DatabaseDirectory directory;
  for (size_t turn = 0; turn < 6; ++turn) {
    {
      Keeper keeper(directory.path());
      keeper.live(100);
      ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
      EXPECT_EQ(rows_of(directory.path()), rows_of(keeper.store()));
      EXPECT_EQ(keeper.aside.size(), turn == 0 ? 0U : 1U);
    }
    turn % 2 == 0 ? zeros(directory.path()) : put_file(directory.path(), "");
  }
  // Only the latest copies are kept.
  EXPECT_FALSE(std::filesystem::exists(directory.path() + ".damaged-1"));
  for (const char* kept : {".damaged-2", ".damaged-3", ".damaged-4", ".damaged-5"})
    EXPECT_TRUE(std::filesystem::exists(directory.path() + kept)) << kept;
}

TEST(DatabaseWriterTest, AWalWithoutItsDatabaseIsNotUsedForTheNextOne) {
  const DatabaseDirectory directory;
  {
    Keeper keeper(directory.path());
    keeper.live(300);
    ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  }
  std::filesystem::remove(directory.path());
  ASSERT_TRUE(std::filesystem::exists(directory.path() + "-wal"));
  Keeper keeper(directory.path());
  keeper.live(20);
  ASSERT_TRUE(keeper.work_until([&] { return keeper.is_current(); }));
  EXPECT_EQ(rows_of(directory.path()), rows_of(keeper.store()));
  EXPECT_TRUE(std::filesystem::exists(directory.path() + ".damaged-1-wal"));
}

// A writer that does a cheap check every millisecond.
class Watched {
 public:
  Watched(const std::string& path, Duration check_interval)
      : writer({path, "a", check_interval, 1ms, 1ms}, lock(path), [] {}) {}

  DatabaseWriter::Answer next() {
    return *test::eventually([&] { return writer.take_answer(); });
  }
  // The next report that doesn't say "intact", or the last of `reports` that do.
  DatabaseReport news(int reports = 10'000) {
    auto report = std::get<DatabaseReport>(next());
    while (--reports > 0 && report.state == DatabaseState::kIntact) report = std::get<DatabaseReport>(next());
    return report;
  }

  DatabaseWriter writer;
};

TEST(DatabaseWriterTest, TheFullCheckRunsAtTheStartAndThenAtItsInterval) {
  const DatabaseDirectory directory;
  const std::string damage = "INSERT INTO audit VALUES(1, '', '', '', '', '')";
  {
    Watched seldom(directory.path(), 1h);
    ASSERT_EQ(seldom.news().state, DatabaseState::kOpened);
    test::edit(directory.path(), damage);
    EXPECT_EQ(seldom.news(5).state, DatabaseState::kIntact);
  }
  Watched often(directory.path(), 4ms);
  ASSERT_EQ(often.news(1).state, DatabaseState::kDamaged);
  ASSERT_TRUE(std::holds_alternative<DatabaseWriter::Quarantine>(often.next()));
  ASSERT_EQ(often.news().state, DatabaseState::kOpened);
  EXPECT_EQ(often.news(10).state, DatabaseState::kIntact);
  test::edit(directory.path(), damage);
  // A report takes at least a millisecond, so several full checks are due meanwhile.
  EXPECT_EQ(often.news(40).state, DatabaseState::kDamaged);
}

// A disk that damages everything must not fill up with damaged databases.
TEST(DatabaseWriterTest, ALostDatabaseIsReplacedEmptyAndTheSecondOneAfterAPause) {
  const DatabaseDirectory directory;
  Watched watched(directory.path(), 1h);
  const auto lose = [&] {
    std::filesystem::remove(directory.path());
    ASSERT_EQ(watched.news().state, DatabaseState::kDamaged);
    ASSERT_TRUE(std::holds_alternative<DatabaseWriter::Quarantine>(watched.next()));
  };
  Project late;
  late.opening = watched.news().opening;
  late.begins = true;
  late.rows = {{row_key(RowKind::kKey, std::string_view("k")), RowValue{"v", {}}}};
  late.end = Base{};
  const auto first_loss = std::chrono::steady_clock::now();
  lose();
  EXPECT_GT(watched.news().opening, late.opening);
  watched.writer.submit(std::move(late));
  EXPECT_EQ(watched.news(3).state, DatabaseState::kIntact);
  EXPECT_EQ(rows_of(directory.path()), "") << "that piece was meant for the lost database";
  lose();
  std::this_thread::sleep_for(50ms);
  EXPECT_TRUE(!watched.writer.take_answer() ||
              std::chrono::steady_clock::now() - first_loss >= limits::kDatabasePauseMin);
}

TEST(DatabaseLockTest, OtherFilesAreNotTouched) {
  const DatabaseDirectory directory;
  const std::string& path = directory.path();
  put_file(path,
           "a letter to my aunt, which is longer than the header of a database is, by a word or two, or "
           "maybe three");
  const std::string letter = content_of(path);
  EXPECT_NE(refusal(path).find("PATRONUS_DB_PATH='" + path + "'"), std::string::npos) << refusal(path);
  EXPECT_EQ(content_of(path), letter);
  EXPECT_FALSE(std::filesystem::exists(path + ".lock")) << "or it would pass for ours";
  std::filesystem::remove(path);
  sqlite3* opened = nullptr;
  ASSERT_EQ(sqlite3_open(path.c_str(), &opened), SQLITE_OK);
  ASSERT_EQ(
      sqlite3_exec(opened, "PRAGMA application_id = 7; CREATE TABLE mine(x); INSERT INTO mine VALUES(1)",
                   nullptr, nullptr, nullptr),
      SQLITE_OK);
  sqlite3_close(opened);
  EXPECT_NE(refusal(path).find("another application"), std::string::npos) << refusal(path);
  EXPECT_EQ(sql(path, "SELECT x FROM mine"), "1\n");
  EXPECT_FALSE(std::filesystem::exists(path + ".lock"));
  put_file(path, "");
  EXPECT_EQ(refusal(path), "") << "an empty file is nobody's";
}

TEST(DatabaseLockTest, TheLockOfAnotherVersionIsNotTouched) {
  const DatabaseDirectory directory;
  {
    const DatabaseLock taken = lock(directory.path());
  }
  sqlite3* opened = nullptr;
  ASSERT_EQ(sqlite3_open(directory.path().c_str(), &opened), SQLITE_OK);
  ASSERT_EQ(sqlite3_exec(opened, "PRAGMA user_version = 2; PRAGMA wal_checkpoint(TRUNCATE)", nullptr, nullptr,
                         nullptr),
            SQLITE_OK);
  sqlite3_close(opened);
  EXPECT_NE(refusal(directory.path()).find("version 2"), std::string::npos) << refusal(directory.path());
  EXPECT_EQ(sql(directory.path(), "PRAGMA user_version"), "2\n");
  std::filesystem::remove(directory.path() + ".lock");
  EXPECT_NE(refusal(directory.path()), "");
  EXPECT_FALSE(std::filesystem::exists(directory.path() + ".lock"));
}

TEST(DatabaseLockTest, OnlyOneProcessHoldsIt) {
  const DatabaseDirectory directory;
  const DatabaseLock mine = lock(directory.path());
  EXPECT_NE(refusal(directory.path()).find("in use by another process"), std::string::npos);
  EXPECT_NE(refusal(directory.directory()).find("is a directory"), std::string::npos);
}

}  // namespace
}  // namespace patronus::database_writer_test
