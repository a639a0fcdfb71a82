// Trials about the dashboard's database as a real file: all damage while a node runs is found by the check
// that must find it, and transactions never look like damage. They need no world.
#include <sqlite3.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/state/rows.h"
#include "io/base/time_text.h"
#include "io/storage/database_files.h"
#include "io/storage/database_writer.h"
#include "io/storage/limits.h"
#include "io/storage/sqlite.h"
#include "sim/trials/trials.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/content.h"
#include "sim/world/files/place.h"
#include "sim/world/files/tables.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

constexpr Duration kLookPause = 1ms;  // between two cheap checks
// Between two complete ones, if they happen at all. A cheap check comes this late only on a very busy
// machine.
constexpr Duration kCompletePause = 20ms;

void edit_database(const std::string& path, const std::string& sql) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  const sqlite::Connection editor(opened);
  sqlite3_busy_timeout(opened, 10'000);
  if (code != SQLITE_OK || sqlite::run(opened, sql) != SQLITE_OK)
    throw Violation("files", "nobody else can write to a database: " + std::string(sqlite3_errmsg(opened)));
}

std::string answer_of_database(const std::string& path, const std::string& sql) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr);
  const sqlite::Connection reader(opened);
  std::string answer;
  if (code != SQLITE_OK || sqlite::ask(opened, sql, answer) != SQLITE_OK)
    throw Violation("files", "nobody can read a database: " + std::string(sqlite3_errmsg(opened)));
  return answer;
}

// Production's thread with a database that it looks at all the time.
class WatchedDatabase {
 public:
  WatchedDatabase(const std::string& path, Duration complete_pause) {
    const std::lock_guard lock(opening_files);
    std::variant<DatabaseLock, std::string> taken = DatabaseLock::take(path);
    if (const auto* refusal = std::get_if<std::string>(&taken)) throw Violation("files", *refusal);
    writer_ = std::make_unique<DatabaseWriter>(
        DatabaseWriter::Options{path, "n1", complete_pause, kLookPause, kLookPause},
        std::move(std::get<DatabaseLock>(taken)), bell_.rope());
  }

  DatabaseWriter::Answer next() {
    return bell_.wait_for("a report about a database", [this] { return writer_->take_answer(); });
  }
  // The state that comes after at most so many reports that all is well. Intact if there are more of these.
  DatabaseState state_within(int reports) {
    for (; reports > 0; --reports) {
      const DatabaseWriter::Answer answer = next();
      const auto* report = std::get_if<DatabaseReport>(&answer);
      if (report == nullptr) throw Violation("files", "a database is changed, and no reason is reported");
      if (report->state == DatabaseState::kOpened) opening_ = report->opening;
      if (report->state != DatabaseState::kIntact) return report->state;
    }
    return DatabaseState::kIntact;
  }
  bool is_quarantined_next() { return std::holds_alternative<DatabaseWriter::Quarantine>(next()); }
  bool says_nothing() { return !writer_->take_answer(); }
  void write(Project piece, uint64_t opening) {
    piece.opening = opening;
    writer_->submit(std::move(piece));
  }
  uint64_t opening() const { return opening_; }
  DatabaseFigures figures() const { return writer_->figures(); }

 private:
  Bell bell_;
  uint64_t opening_ = 0;
  std::unique_ptr<DatabaseWriter> writer_;  // last, since it rings the bell
};

// All rows in one transaction.
Project whole_project(const ChangingTables& tables) {
  Project piece;
  piece.begins = piece.all = true;
  for (const auto& [key, value] : tables.rows()) piece.rows.push_back({key, RowValue{value, {}}});
  piece.end = Base{tables.index(), Term{1}, tables.stamp(), {}, std::nullopt};
  return piece;
}

void write_whole(patronus::Database& database, const Project& piece, int64_t wall_ms) {
  std::optional<DatabaseError> failed;
  if (piece.begins) failed = database.begin(piece.all);
  if (!failed) failed = database.put(piece.rows);
  if (!failed) failed = database.commit(*piece.end, "n1", wall_ms);
  if (failed) throw Violation("files", failed->text);
}

patronus::Database open_existing_or_new(const std::string& path) {
  std::variant<patronus::Database, DatabaseError> opened = patronus::Database::open(path);
  if (const auto* failed = std::get_if<DatabaseError>(&opened)) throw Violation("files", failed->text);
  return std::move(std::get<patronus::Database>(opened));
}

class CopyDatabaseTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    const bool is_possible = FilesPlace::kIsPossible;
    return quick({{"damage to a database is noticed", is_possible, 120, [this] { damage_is_noticed(); }},
                  {"transactions are no damage", is_possible, 30, [this] { transactions_are_no_damage(); }}});
  }

 private:
  void damage_is_noticed();
  void strike_content(const std::string& path);
  void strike_file(const std::string& path);
  void expect_another(WatchedDatabase& watched, const std::string& path, const ChangingTables& tables);
  void expect_a_pause(WatchedDatabase& watched, const std::string& path,
                      std::chrono::steady_clock::time_point struck);

  void transactions_are_no_damage();
  void random_transactions(const std::string& path);
  void equal_rows_are_not_written(const std::string& path);
  void the_heart_beats(const std::string& path);
  void nobody_else_reads_it(const std::string& path);
  void copies_begin_anew(const std::string& path);
  void changes_take_limited_room(const std::string& path);
  void require(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

}  // namespace

std::unique_ptr<Trials> copy_database_trials(Examination& shared) {
  return std::make_unique<CopyDatabaseTrials>(shared);
}

// Only the complete check can find it.
void CopyDatabaseTrials::strike_content(const std::string& path) {
  static constexpr const char* kEdits[] = {
      "INSERT INTO audit VALUES(0, '', '', '', '', '')", "INSERT INTO state_rows VALUES(x'15', x'00')",
      "INSERT INTO endpoints VALUES('s9', '10.0.0.9:7000', 0, 'lte', 0.5, NULL, NULL, NULL)"};
  edit_database(path, kEdits[tape_.choose(3)]);
}

// The next look must find it.
void CopyDatabaseTrials::strike_file(const std::string& path) {
  switch (tape_.choose(3)) {
    case 0:
      fs::remove(path);
      return;
    case 1:
      fs::copy_file(path, path + ".copy");
      fs::rename(path + ".copy", path);
      return;
    default: {
      std::fstream file(path, std::ios::binary | std::ios::in | std::ios::out);
      file.write(std::string(100, '\0').data(), 100);
    }
  }
}

// A database is looked at quickly all the time, and completely now and then, also if that has gone well for
// long. What was damaged is replaced at once, but not again and again.
void CopyDatabaseTrials::damage_is_noticed() {
  const FilesPlace place;
  const std::string path = place.path("watched.db");
  const bool is_content = tape_.chance(650);
  ChangingTables tables(tape_);
  for (int i = 0; i < 12; ++i) tables.change();
  WatchedDatabase watched(path, is_content ? kCompletePause : Duration(1h));
  require(watched.state_within(1) == DatabaseState::kOpened, "a new database can't be opened");
  watched.write(whole_project(tables), watched.opening());
  int left = 10;  // a few reports may be older
  while (left > 0 && !std::holds_alternative<Projected>(watched.next())) --left;
  require(left > 0, "rows don't get into a new database");
  // After this many looks the first complete check is over.
  const int looks = is_content && tape_.chance(400) ? 25 : 3;
  require(watched.state_within(looks) == DatabaseState::kIntact, "an intact database counts as damaged");
  const auto struck = std::chrono::steady_clock::now();
  is_content ? strike_content(path) : strike_file(path);
  // Each look takes at least a pause, so a complete check is due before this. Two reports may be older.
  const int looks_max = is_content ? 2 + 2 * static_cast<int>(kCompletePause / kLookPause) : 4;
  require(watched.state_within(looks_max) == DatabaseState::kDamaged,
          is_content ? "wrong content of a database is not found in time" : "a lost database is not missed");
  require(watched.is_quarantined_next(), "a damaged database is not set aside");
  expect_another(watched, path, tables);
  if (tape_.chance(300)) expect_a_pause(watched, path, struck);
}

// It is empty, and what was meant for the one before doesn't get into it.
void CopyDatabaseTrials::expect_another(WatchedDatabase& watched, const std::string& path,
                                        const ChangingTables& tables) {
  const uint64_t before = watched.opening();
  require(watched.state_within(1) == DatabaseState::kOpened && watched.opening() > before,
          "a damaged database is not replaced");
  require(watched.figures().rebuilt == 1, "an operator isn't told that a database was replaced");
  require(fs::exists(path + ".damaged-1") || fs::exists(path + ".damaged-1-wal"),
          "a damaged database is lost");
  watched.write(whole_project(tables), before);
  require(watched.state_within(3) == DatabaseState::kIntact, "a new database counts as damaged");
  require(answer_of_database(path, "SELECT count(*) || '' FROM state_rows") == "0",
          "rows for a lost database get into the next one");
}

// A disk that damages everything must not fill up with damaged databases.
void CopyDatabaseTrials::expect_a_pause(WatchedDatabase& watched, const std::string& path,
                                        std::chrono::steady_clock::time_point struck) {
  fs::remove(path);
  require(watched.state_within(4) == DatabaseState::kDamaged, "the second loss of a database is not noticed");
  require(watched.is_quarantined_next(), "a database is set aside only once");
  std::this_thread::sleep_for(15ms);
  const bool is_quiet = watched.says_nothing();
  if (std::chrono::steady_clock::now() - struck > limits::kDatabasePauseMin / 2) return;
  require(is_quiet, "a database that is damaged again and again is replaced without a pause");
}

void CopyDatabaseTrials::transactions_are_no_damage() {
  const FilesPlace place;
  random_transactions(place.path("changed.db"));
  equal_rows_are_not_written(place.path("equal.db"));
  the_heart_beats(place.path("beating.db"));
  nobody_else_reads_it(place.path("secret.db"));
  copies_begin_anew(place.path("shipped.db"));
  if (tape_.chance(300)) changes_take_limited_room(place.path("busy.db"));
}

// Complete or not, in pieces, aborted in the middle, or by the next process. The complete check knows which
// rows must be there, even if another program changes all tables alike.
void CopyDatabaseTrials::random_transactions(const std::string& path) {
  const std::atomic<bool> never = false;
  std::optional<patronus::Database> database(open_existing_or_new(path));
  ChangingTables tables(tape_);
  ChangingTables::Rows written;
  bool is_known = false;  // this process has written all rows
  for (int i = 0; i < 9; ++i) {
    for (uint32_t changes = 2 + tape_.choose(12); changes > 0; --changes) tables.change();
    const ChangingTables::Rows now = tables.rows();
    Project piece = whole_project(tables);
    piece.all = i == 0 || tape_.chance(250);
    if (!piece.all) {
      std::erase_if(piece.rows, [&](const Row& row) {
        const auto old = written.find(row.key);
        return old != written.end() && old->second == now.at(row.key) && !tape_.chance(100);
      });
      for (const auto& [key, value] : written) {
        if (!now.contains(key)) piece.rows.push_back({key, std::nullopt});
      }
      piece.rows.push_back({"\x15nothing", std::nullopt});
    }
    if (tape_.chance(200)) {
      if (database->begin(piece.all) || database->put(piece.rows)) fail("a transaction can't be begun");
      database->abandon();
    } else {
      write_whole(*database, piece, 1'700'000'000'000 + i);
      written = now;
      is_known = is_known || piece.all;
    }
    if (const auto failed = database->check_all(never)) fail("a database that nobody harms: " + failed->text);
    if (!tape_.chance(150)) continue;
    database.reset();
    database.emplace(open_existing_or_new(path));
    is_known = false;
  }
  if (answer_of_database(path, "SELECT count(*) || '' FROM audit") == "0") return;
  edit_database(path, "DELETE FROM audit; DELETE FROM state_rows WHERE substr(key, 1, 1) = x'15'");
  const auto found = database->check_all(never);
  require(found.has_value() == is_known && (!found || found->fault == DatabaseFault::kDamaged),
          "rows are gone from all tables of a database, which is " +
              (found ? "found: " + found->text : std::string("not found")));
}

// Else the copies off site would grow without an end.
void CopyDatabaseTrials::equal_rows_are_not_written(const std::string& path) {
  constexpr int64_t kSomeTime = 1'700'000'000'000;
  ChangingTables tables(tape_);
  for (int i = 0; i < 20; ++i) tables.change();
  const Project piece = whole_project(tables);
  patronus::Database database = open_existing_or_new(path);
  write_whole(database, piece, kSomeTime);
  const uintmax_t size = fs::file_size(path + "-wal");
  write_whole(database, piece, kSomeTime);
  require(fs::file_size(path + "-wal") == size, "rows are written to a database again that have not changed");
}

// It shows the age of a copy that is restored.
void CopyDatabaseTrials::the_heart_beats(const std::string& path) {
  constexpr int64_t kStart = 1'700'000'000'000;
  const int64_t interval = in_ms(limits::kProjectionHeartbeat);
  const ChangingTables tables(tape_);
  const Project piece = whole_project(tables);
  patronus::Database database = open_existing_or_new(path);
  int64_t shown = kStart;
  for (const auto& [now, is_due] : {std::pair(kStart, true),
                                    {kStart + interval / 2, false},
                                    {kStart + interval, true},
                                    {kStart + interval + interval / 2, false},
                                    {kStart + 2 * interval, true},
                                    {kStart - 60'000, true}}) {  // the clock is corrected
    write_whole(database, piece, now);
    if (is_due) shown = now;
    const std::string is = answer_of_database(path, "SELECT value FROM meta WHERE key = 'heartbeat_at'");
    require(is == rfc3339(shown), "a database was last alive at " + is + " and not " + rfc3339(shown));
  }
}

// It has the hashes of passwords. An operator may let a group read it.
void CopyDatabaseTrials::nobody_else_reads_it(const std::string& path) {
  constexpr fs::perms kOwner = fs::perms::owner_read | fs::perms::owner_write;
  constexpr fs::perms kGroup = kOwner | fs::perms::group_read;
  const auto mode = [](const std::string& file) { return fs::status(file).permissions(); };
  {
    const patronus::Database made = open_existing_or_new(path);
  }
  require((mode(path) & fs::perms::others_all) == fs::perms::none, "everybody may read a new database");
  for (const fs::perms set : {kGroup | fs::perms::others_read, kGroup, kOwner}) {
    fs::permissions(path, set);
    const patronus::Database again = open_existing_or_new(path);
    const bool was_open = (set & fs::perms::others_all) != fs::perms::none;
    require(mode(path) == (was_open ? kOwner : set), "a database has other permissions than it should");
  }
}

// Litestream's data of a damaged database is quarantined and deleted with it.
void CopyDatabaseTrials::copies_begin_anew(const std::string& path) {
  const fs::path directory = fs::path(path).parent_path();
  const std::string name = fs::path(path).filename().string();
  const fs::path shipping = directory / ("." + name + "-litestream");
  const auto aside = [&](size_t number) {
    return directory / ("." + name + ".damaged-" + std::to_string(number) + "-litestream");
  };
  for (size_t number = 1; number <= limits::kQuarantinedMax + 2; ++number) {
    put_bytes(path, "a database");
    fs::create_directory(shipping);
    put_bytes((shipping / "generation").string(), std::to_string(number));
    const DatabaseQuarantine done = quarantine_database(path);
    require(done.failure.empty() && !fs::exists(shipping),
            "the next database continues the copy of a damaged one");
    for (size_t old = 1; old <= number; ++old) {
      const bool is_kept = old + limits::kQuarantinedMax > number;
      require(bytes_in((aside(old) / "generation").string()) == (is_kept ? std::to_string(old) : ""),
              "of " + std::to_string(number) + " damaged databases, the copy of number " +
                  std::to_string(old) + (is_kept ? " is lost" : " is kept"));
    }
  }
}

// Where no Litestream moves the changes into the database itself, the node does so, and not before there are
// many of them.
void CopyDatabaseTrials::changes_take_limited_room(const std::string& path) {
  constexpr uint64_t kHalf = limits::kDatabaseWalBytes / 2;
  patronus::Database database = open_existing_or_new(path);
  const uintmax_t empty = fs::file_size(path);
  const auto write = [&](uint64_t index, size_t bytes) {
    Project piece;
    piece.begins = true;
    const std::string key = std::string(1, static_cast<char>(RowKind::kKey)) + std::to_string(index);
    piece.rows.push_back({key, RowValue{std::string(bytes, 'v'), {}}});
    piece.end = Base{Index{index}, Term{1}, {1, 1}, {}, std::nullopt};
    write_whole(database, piece, 1'700'000'000'000);
  };
  write(1, kHalf);
  require(fs::file_size(path) == empty, "a node gets in the way of Litestream, which copies the changes");
  write(2, kHalf + limits::kMiB);
  require(fs::file_size(path) > limits::kDatabaseWalBytes,
          "the changes of a database take room without an end");
  const uintmax_t most = fs::file_size(path + "-wal");
  for (uint64_t index = 3; index < 6; ++index) write(index, 50'000);
  require(fs::file_size(path + "-wal") == most, "the room of former changes is not used again");
}

}  // namespace patronus::sim
