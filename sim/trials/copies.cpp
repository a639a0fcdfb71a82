// Trials about the copies of the state that a node keeps beside it: snapshots, those for other nodes, and the
// dashboard's database. They need no world, only files, and a state to copy.
#include <sqlite3.h>

#include <array>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "io/snapshot/limits.h"
#include "io/storage/database_files.h"
#include "io/storage/database_writer.h"
#include "io/storage/limits.h"
#include "io/storage/snapshot_files.h"
#include "io/storage/sqlite.h"
#include "io/storage/table_columns.h"
#include "sim/trials/trials.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/files/database.h"
#include "sim/world/files/place.h"
#include "sim/world/files/restores.h"
#include "sim/world/files/snapshots.h"
#include "sim/world/files/state.h"
#include "sim/world/files/tables.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class CopyTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void snapshot_files_are_kept();
  void database_files_are_kept();

  StateFile::State some_state();
  void send_and_fetch(StateFile& state, SnapshotFiles& files);
  void restore_some(const std::string& scratch, const std::string& directory, const SnapshotFiles& files);

  void tables_say_the_same(const std::string& path);
  void a_complete_check_comes_in_time(const std::string& path);
  void a_wrong_size_may_pass(const std::string& path);
  void the_latest_damaged_ones_are_kept(const std::string& path);
  void files_of_others_are_refused(const std::string& path);
  void demand_that(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

// Rows of the leaders' history depend on low limits of the world, and production's threads don't know them.
bool is_copied(std::string_view key) {
  const auto kind = static_cast<RowKind>(key.front());
  return is_projected(key) || kind == RowKind::kSession || kind == RowKind::kKey;
}

// The begin of a file that SQLite would take for a database.
std::string database_header(uint32_t application, uint32_t version) {
  std::string header("SQLite format 3\0", 16);
  header.resize(4'096, '\0');
  for (size_t i = 0; i < 4; ++i) {
    header[60 + i] = static_cast<char>((version >> (24 - 8 * i)) & 0xff);
    header[68 + i] = static_cast<char>((application >> (24 - 8 * i)) & 0xff);
  }
  return header;
}

}  // namespace

std::vector<Trials::Trial> CopyTrials::all() {
  const bool is_small = profile_.value_bytes <= 20'000;
  return {
      {"snapshot files are kept", FilesPlace::kIsPossible && is_small, 450,
       [this] { snapshot_files_are_kept(); }},
      {"database files are kept", FilesPlace::kIsPossible, 150, [this] { database_files_are_kept(); }},
  };
}

std::unique_ptr<Trials> copy_trials(Examination& shared) { return std::make_unique<CopyTrials>(shared); }

StateFile::State CopyTrials::some_state() {
  const Host& node = host(any());
  if (!node.is_up()) throw GiveUp{};
  const Store& store = node.node().store();
  StateFile::State state;
  state.incarnation = Incarnation{3};
  state.end.base = store.base();
  if (!state.end.base.configuration) throw GiveUp{};  // it has just begun anew
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    if (is_copied(key)) state.rows.emplace(key, value.text());
  });
  if (state.rows.empty()) throw GiveUp{};
  state.end.state_hash = hash_of_state(state.end.base, state.rows);
  return state;
}

// Their indexes have different numbers of digits, and their order by name is another one than by time.
void CopyTrials::snapshot_files_are_kept() {
  const FilesPlace place;
  const std::string directory = place.path("data");
  StateFile state(directory, some_state(), tape_);
  SnapshotFiles files(directory, tape_);
  files.start();
  uint64_t index = 1'000;
  while (index < state.state().end.base.index.value + 10) index *= 10;
  index -= 2;
  for (size_t i = 0; i < limits::kSnapshotsKept + 2; ++i) {
    state.change(Index{index}, tape_.chance(200));
    const SnapshotInfo info = state.copy_for_operators();
    files.saved(info, as_snapshot(state.state()).second);
    index += 1 + tape_.choose(5);
  }
  files.upload(files.kept()[tape_.choose(static_cast<uint32_t>(files.kept().size()))]);
  state.expect_no_copy(false);
  send_and_fetch(state, files);
  state.damage();
  state.expect_no_copy(true);
  state.change(state.state().end.base.index.next(), true);
  (void)state.copy_for_nodes();
  files.stop();
  if (tape_.chance(500)) restore_some(place.path(), directory, files);
}

// Only the latest copy is there for others.
void CopyTrials::send_and_fetch(StateFile& state, SnapshotFiles& files) {
  std::optional<Snapshot> earlier;
  for (int i = 0; i < 2; ++i) {
    const Snapshot snapshot = state.copy_for_nodes();
    const std::string bytes = as_snapshot(state.state()).second;
    files.made(snapshot);
    for (int part = 0; part < 3; ++part) {
      const uint32_t offset = part == 0 ? 0 : tape_.choose(static_cast<uint32_t>(bytes.size()));
      files.read({"n2", snapshot, offset}, bytes.substr(offset, limits::kTransferPartBytes));
    }
    if (earlier) files.read({"n3", *earlier, 0}, "");
    files.fetch(snapshot, bytes);
    earlier = snapshot;
    state.change(state.state().end.base.index.next(), false);
  }
}

void CopyTrials::restore_some(const std::string& scratch, const std::string& directory,
                              const SnapshotFiles& files) {
  const auto any_kept = [&] {
    const SnapshotFiles::Kept& one = files.kept()[tape_.choose(static_cast<uint32_t>(files.kept().size()))];
    return read_backup(snapshot_path(directory, one.info.id));
  };
  Backup latest = any_kept();
  Backup older = any_kept();
  if (older.end.base.index > latest.end.base.index) std::swap(latest, older);
  Restores restores(scratch, tape_);
  restores.restore(latest);
  restores.restore_merged(latest, older);
}

void CopyTrials::database_files_are_kept() {
  const FilesPlace place;
  tables_say_the_same(place.path("tables.db"));
  a_complete_check_comes_in_time(place.path("checked.db"));
  a_wrong_size_may_pass(place.path("short.db"));
  the_latest_damaged_ones_are_kept(place.path("old.db"));
  files_of_others_are_refused(place.path("other.db"));
}

// Also when the database is lost now and then, or a transaction comes in pieces.
void CopyTrials::tables_say_the_same(const std::string& path) {
  DatabaseFile file(path, "n1", tape_);
  file.start();
  ChangingTables changing(tape_);
  ChangingTables::Rows before;
  for (int transaction = 0; transaction < 8; ++transaction) {
    const bool is_lost = transaction > 0 && tape_.chance(200);
    if (is_lost) file.lose(tape_.chance(500));
    for (uint32_t changes = 4 + tape_.choose(16); changes > 0; --changes) changing.change();
    const ChangingTables::Rows now = changing.rows();
    Project piece;
    piece.begins = true;
    piece.all = transaction == 0 || is_lost || tape_.chance(200);
    for (const auto& [key, value] : now) {
      const auto old = before.find(key);
      if (!piece.all && old != before.end() && old->second == value) continue;
      piece.rows.push_back({key, RowValue{value, {}}});
      if (!tape_.chance(50)) continue;
      file.write(piece);
      piece.rows.clear();
      piece.begins = false;
    }
    for (const auto& [key, value] : before) {
      if (!piece.all && !now.contains(key)) piece.rows.push_back({key, std::nullopt});
    }
    piece.end = Base{changing.index(), Term{1}, changing.stamp(), {}, std::nullopt};
    file.write(piece);
    file.compare(now, &changing.tables());
    before = now;
  }
  file.stop();
}

// Another program changes a table, which only the complete check can find. How long the checks take doesn't
// matter: the cheap ones between two complete ones are counted.
void CopyTrials::a_complete_check_comes_in_time(const std::string& path) {
  constexpr Duration kLook = 1ms;
  constexpr int kLooksWithoutOne = 5;
  constexpr int kLooksUntilOne = 40;  // far more than fit between two complete checks
  const bool is_soon = tape_.chance(500);
  Bell bell;
  std::unique_ptr<DatabaseWriter> writer;
  {
    const std::lock_guard lock(opening_files);
    std::variant<DatabaseLock, std::string> taken = DatabaseLock::take(path);
    if (const auto* refusal = std::get_if<std::string>(&taken)) fail(*refusal);
    writer = std::make_unique<DatabaseWriter>(
        DatabaseWriter::Options{path, "n1", is_soon ? 4 * kLook : Duration(1h), kLook, kLook},
        std::move(std::get<DatabaseLock>(taken)), bell.rope());
  }
  const auto next_state = [&] {
    const auto answer = bell.wait_for("a report about a database", [&] { return writer->take_answer(); });
    const auto* report = std::get_if<DatabaseReport>(&answer);
    return report == nullptr ? DatabaseState::kDamaged : report->state;
  };
  demand_that(next_state() == DatabaseState::kOpened, "a new database can't be opened");
  {
    sqlite3* opened = nullptr;
    const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
    const sqlite::Connection editor(opened);
    demand_that(code == SQLITE_OK &&
                    sqlite::run(opened, "INSERT INTO audit VALUES(1, '', '', '', '', '')") == SQLITE_OK,
                "nobody else can write to a database");
  }
  const int looks_max = is_soon ? kLooksUntilOne : kLooksWithoutOne;
  int looks = 0;
  while (looks < looks_max && next_state() == DatabaseState::kIntact) ++looks;
  if (is_soon) demand_that(looks < looks_max, "a database is not checked completely in time");
  if (!is_soon) demand_that(looks == looks_max, "a database is checked completely all the time");
}

// Another program that writes to the file may make it too short for a moment, and that again and again. It is
// damaged only if it stays so.
void CopyTrials::a_wrong_size_may_pass(const std::string& path) {
  std::variant<patronus::Database, DatabaseError> opened = patronus::Database::open(path);
  if (const auto* failed = std::get_if<DatabaseError>(&opened)) fail(failed->text);
  auto& database = std::get<patronus::Database>(opened);
  const uintmax_t size = std::filesystem::file_size(path);
  for (int round = 0; round < 4; ++round) {
    std::filesystem::resize_file(path, size - 1);
    for (int look = 1; look < limits::kDatabaseSuspicions; ++look)
      demand_that(!database.check() && database.is_suspected(),
                  "a database that was just cut is not suspected");
    if (round == 3) break;
    std::filesystem::resize_file(path, size);
    demand_that(!database.check() && !database.is_suspected(), "a database that is whole again is suspected");
  }
  demand_that(database.check().has_value(), "a database that stays too short counts as whole");
}

void CopyTrials::the_latest_damaged_ones_are_kept(const std::string& path) {
  constexpr std::array<const char*, 3> kParts{"", "-wal", "-shm"};
  const auto place_of = [&](size_t number, const char* part) {
    return path + ".damaged-" + std::to_string(number) + part;
  };
  for (size_t number = 1; number <= 12; ++number) {
    const std::string content = "database " + std::to_string(number);
    for (const char* part : kParts) put_bytes(path + part, content + part);
    const DatabaseQuarantine aside = quarantine_database(path);
    const std::string name = std::filesystem::path(place_of(number, "")).filename().string();
    demand_that(aside.failure.empty() && aside.name == name,
                "database " + std::to_string(number) + " is set aside as " + aside.name + aside.failure);
    for (const char* part : kParts) {
      demand_that(!std::filesystem::exists(path + part), "a part of a damaged database stays");
      for (size_t old = number > 6 ? number - 6 : 1; old <= number; ++old) {
        const bool is_kept = old + limits::kQuarantinedMax > number;
        const std::string wanted = is_kept ? "database " + std::to_string(old) + part : "";
        demand_that(bytes_in(place_of(old, part)) == wanted &&
                        std::filesystem::exists(place_of(old, part)) == is_kept,
                    "of " + std::to_string(number) + " damaged databases, number " + std::to_string(old) +
                        (is_kept ? " is lost" : " is kept"));
      }
    }
  }
  demand_that(quarantine_database(path).name.empty(), "a database is set aside that isn't there");
}

// A node never changes what isn't its own.
void CopyTrials::files_of_others_are_refused(const std::string& path) {
  struct Found {
    const char* what;
    std::string content;
    bool is_usable;
  };
  const auto ours = static_cast<uint32_t>(kDatabaseApplication);
  const Found all[] = {{"an empty file", "", true},
                       {"a text", std::string(200, 't'), false},
                       {"another program's database", database_header(ours + 1, kDatabaseVersion), false},
                       {"a later version's database", database_header(ours, kDatabaseVersion + 1), false}};
  const std::lock_guard lock(opening_files);
  for (const Found& one : all) {
    put_bytes(path, one.content);
    const bool is_taken = std::holds_alternative<DatabaseLock>(DatabaseLock::take(path));
    demand_that(is_taken == one.is_usable, std::string(one.what) + " is taken for a node's database or not");
    demand_that(bytes_in(path) == one.content, std::string(one.what) + " is changed");
    demand_that(std::filesystem::exists(path + ".lock") == one.is_usable,
                std::string(one.what) + " counts as a node's database later, or not");
    std::filesystem::remove(path + ".lock");
  }
  std::filesystem::remove(path);
  std::filesystem::create_directory(path);
  demand_that(std::holds_alternative<std::string>(DatabaseLock::take(path)), "a directory is a database");
}

}  // namespace patronus::sim
