#include "sim/world/files/database.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "io/base/values/limits.h"
#include "io/storage/limits.h"
#include "sim/world/files/content.h"
#include "sim/world/files/tables.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

namespace fs = std::filesystem;

struct CloseReader {
  void operator()(sqlite3* database) const { sqlite3_close(database); }
};
using SqlReader = std::unique_ptr<sqlite3, CloseReader>;

// Like another program on the same machine.
SqlReader open_reader(const std::string& path, int flags) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, flags, nullptr);
  SqlReader reader(opened);
  if (code != SQLITE_OK) throw Violation("files", "nobody can open the database: " + path);
  return reader;
}

std::string blob(sqlite3_stmt* row, int column) {
  const auto* bytes = static_cast<const char*>(sqlite3_column_blob(row, column));
  const auto size = static_cast<size_t>(sqlite3_column_bytes(row, column));
  return bytes == nullptr ? std::string() : std::string(bytes, size);
}

}  // namespace

void DatabaseFile::open(bool is_damaged) {
  {
    const std::lock_guard lock(opening_files);
    Result<DatabaseLock> taken = DatabaseLock::take(path_);
    if (!taken.ok()) throw Violation("files", taken.message());
    if (DatabaseLock::take(path_).ok()) throw Violation("files", "two processes can use the same database");
    writer_ = std::make_unique<DatabaseWriter>(
        DatabaseWriter::Options{path_, node_, limits::kDatabaseCheckInterval, std::chrono::milliseconds(1)},
        std::move(*taken), bell_.rope());
  }
  is_writing_ = false;
  written_.reset();
  figures_ = {0, 0, is_damaged ? 1U : 0U};
  if (is_damaged) {
    expect_report(DatabaseState::kDamaged);
    if (!std::holds_alternative<DatabaseWriter::Quarantine>(next("the quarantine of a damaged database")))
      throw Violation("files", "a damaged database is not set aside");
    if (set_aside() == 0 || set_aside() > limits::kQuarantinedMax)
      throw Violation("files", std::to_string(set_aside()) + " damaged databases are kept");
  }
  expect_report(DatabaseState::kOpened);
}

void DatabaseFile::stop() {
  if (writer_) finish_write();
  writer_.reset();
}

void DatabaseFile::lose(bool is_damaged) {
  stop();
  if (is_damaged) damage();
  open(is_damaged);
}

// In ways that are noticed at the latest when the file is opened again.
void DatabaseFile::damage() {
  const uint32_t how = tape_.choose(4);
  if (how >= 2) {
    const SqlReader editor = open_reader(path_, SQLITE_OPEN_READWRITE);
    const char* const edit =
        how == 2 ? "DELETE FROM audit" : "UPDATE sites SET key_generation = key_generation + 1";
    ask_database(editor.get(), edit, [](sqlite3_stmt*) {});
    if (sqlite3_changes(editor.get()) > 0) return;
  }
  std::string bytes = bytes_in(path_);
  bytes.replace(0, std::min<size_t>(bytes.size(), 100), std::min<size_t>(bytes.size(), 100), '\0');
  put_bytes(path_, how == 0 ? std::string() : bytes);
}

size_t DatabaseFile::set_aside() const {
  const std::string prefix = fs::path(path_).filename().string() + ".damaged-";
  size_t count = 0;
  for (const fs::directory_entry& one : fs::directory_iterator(fs::path(path_).parent_path())) {
    const std::string name = one.path().filename().string();
    const bool is_database = name.starts_with(prefix) && name.find('-', prefix.size()) == std::string::npos;
    count += is_database ? 1U : 0U;
  }
  return count;
}

DatabaseWriter::Answer DatabaseFile::next(const char* what) {
  while (true) {
    DatabaseWriter::Answer answer = bell_.wait_for(what, [this] { return writer_->take_answer(); });
    // It reports every second that all is well.
    const auto* report = std::get_if<DatabaseReport>(&answer);
    if (report == nullptr || report->state != DatabaseState::kIntact) return answer;
  }
}

void DatabaseFile::expect_report(DatabaseState state) {
  const DatabaseWriter::Answer answer = next("a report about the database");
  const auto* report = std::get_if<DatabaseReport>(&answer);
  if (report == nullptr || report->state != state)
    throw Violation("files", "the database is opened with another result" +
                                 (report == nullptr ? std::string() : ": " + report->reason));
  opening_ = report->opening;
}

void DatabaseFile::write(const Project& piece) {
  finish_write();
  Project own = piece;
  own.opening = opening_;
  if (own.end) {
    written_ = own.end;
    ++figures_.transactions;
  }
  writer_->submit(std::move(own));
  is_writing_ = true;
}

void DatabaseFile::finish_write() {
  if (!is_writing_) return;
  is_writing_ = false;
  const DatabaseWriter::Answer answer = next("the end of a write to the database");
  if (const auto* report = std::get_if<DatabaseReport>(&answer))
    throw Violation("files", "a write to the database fails: " + report->reason);
  const auto* done = std::get_if<Projected>(&answer);
  if (done == nullptr || done->opening != opening_)
    throw Violation("files", "a write to the database has another result");
}

std::map<std::string, std::string> DatabaseFile::expected_meta() const {
  return {{"cluster_id", written_->configuration ? written_->configuration->cluster_id.hex() : ""},
          {"node_id", node_},
          {"applied_index", std::to_string(written_->index.value)},
          {"applied_term", std::to_string(written_->term.value)},
          {"applied_lease_ms", std::to_string(written_->stamp.lease_ms)},
          {"applied_wall_ms", std::to_string(written_->stamp.wall_ms)},
          {"schema", "1"}};
}

void DatabaseFile::compare(const Rows& rows, const StateView* tables) {
  finish_write();
  if (!written_) return;
  const SqlReader reader = open_reader(path_, SQLITE_OPEN_READONLY);
  Rows found;
  ask_database(reader.get(), "SELECT key, value FROM state_rows",
               [&](sqlite3_stmt* row) { found.emplace(blob(row, 0), blob(row, 1)); });
  if (found != rows)
    throw Violation("files", "the database has " + std::to_string(found.size()) + " rows and not the " +
                                 std::to_string(rows.size()) + " that were written");
  std::map<std::string, std::string> meta;
  ask_database(reader.get(), "SELECT key, value FROM meta WHERE key != 'heartbeat_at'",
               [&](sqlite3_stmt* row) { meta.emplace(blob(row, 0), blob(row, 1)); });
  if (meta != expected_meta()) throw Violation("files", "the database says wrongly what it holds");
  const DatabaseFigures told = writer_->figures();
  if (told.transactions != figures_.transactions || told.rebuilt != figures_.rebuilt ||
      told.bytes != fs::file_size(path_))
    throw Violation("files", "an operator is told wrong figures about the database");
  if (tables == nullptr) return;
  const std::vector<std::string> wanted = readable_tables(*tables);
  const std::vector<std::string> there = readable_tables(reader.get());
  const auto [is, should] = std::mismatch(there.begin(), there.end(), wanted.begin(), wanted.end());
  if (is == there.end() && should == wanted.end()) return;
  throw Violation("files", "the database says '" + (is == there.end() ? std::string("nothing") : *is) +
                               "' and the state '" +
                               (should == wanted.end() ? std::string("nothing") : *should) + "'");
}

}  // namespace patronus::sim
