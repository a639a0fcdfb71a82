#include "io/storage/database/database.h"

#include <sys/stat.h>

#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/rows.h"
#include "io/base/time_text.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

ErrorKind kind_of_error(int code, const std::string& path) {
  switch (code & 0xff) {
    case SQLITE_FULL:
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return ErrorKind::kTemporary;
    case SQLITE_IOERR:
      return has_less_room(path, limits::kCheckpointSpareBytes) || is_over_quota(path) || !has_descriptors()
                 ? ErrorKind::kTemporary
                 : ErrorKind::kCorrupt;
    case SQLITE_INTERRUPT:
      return ErrorKind::kCancelled;
    case SQLITE_READONLY:
      return code == SQLITE_READONLY_DBMOVED ? ErrorKind::kCorrupt : ErrorKind::kFailed;
    case SQLITE_CANTOPEN:
      return has_descriptors() ? ErrorKind::kFailed : ErrorKind::kTemporary;
    case SQLITE_PERM:
    case SQLITE_AUTH:
    case SQLITE_NOMEM:
      return ErrorKind::kFailed;
    // Includes a missing table and a duplicate row: only nodes write to this file.
    default:
      return ErrorKind::kCorrupt;
  }
}

}  // namespace

Error database_error(const std::string& path, std::string_view what, int code, std::string_view text) {
  return {kind_of_error(code, path),
          "can't " + std::string(what) + " the database " + path + ": " + std::string(text)};
}

uint64_t row_digest(std::string_view key, std::string_view value) { return hash64(key, hash64(value)); }

Error Database::error(std::string_view what, int code) const {
  return database_error(path_, what, code,
                        connection_ ? sqlite3_errmsg(connection_.get()) : sqlite3_errstr(code));
}

Error Database::undo(const Error& error) {
  abandon();
  return error;
}

void Database::abandon() {
  changed_.clear();
  if (in_transaction()) (void)rollback_.step();
}

Result<> Database::begin(bool all) {
  if (const int code = begin_.step(); code != SQLITE_DONE) return error("start a transaction on", code);
  all_ = all;
  next_digest_ = all ? 0 : digest_.value_or(0);
  if (!all) return {};
  if (const int code = forget_seen_.step(); code != SQLITE_DONE)
    return undo(error("start a transaction on", code));
  return {};
}

Result<> Database::put(const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    if (const auto failed = (row.value ? put(row) : erase(row.key)).failure()) return undo(*failed);
  }
  return {};
}

int Database::find(std::string_view key, std::optional<std::string>& value) {
  value.reset();
  find_row_.bind_blob(1, key);
  const int code = find_row_.step();
  if (code == SQLITE_DONE) return SQLITE_OK;
  if (code != SQLITE_ROW) return code;
  value.emplace(find_row_.blob(0));
  find_row_.reset();
  return SQLITE_OK;
}

void Database::note_change(std::string_view key) {
  const auto kind = static_cast<RowKind>(key.front());
  for (size_t i = 0; i < readable_sql_tables().size(); ++i) {
    const SqlTable& table = readable_sql_tables()[i];
    if (kind == table.source) changed_.emplace(i, key);
    if (kind == table.joined)
      changed_.emplace(i, row_key(table.source, key.substr(1, key.find('\0', 1) - 1)));
  }
}

Result<> Database::put(const Row& row) {
  const std::string value = row.value->text();
  if (all_) {
    see_.bind_blob(1, row.key);
    if (const int code = see_.step(); code != SQLITE_DONE) return error("write", code);
  }
  std::optional<std::string> old;
  if (const int code = find(row.key, old)) return error("read", code);
  next_digest_ += row_digest(row.key, value);
  if (old && !all_) next_digest_ -= row_digest(row.key, *old);
  if (old == value) return {};
  put_row_.bind_blob(1, row.key);
  put_row_.bind_blob(2, value);
  if (const int code = put_row_.step(); code != SQLITE_DONE) return error("write", code);
  note_change(row.key);
  return {};
}

Result<> Database::erase(std::string_view key) {
  std::optional<std::string> old;
  if (const int code = find(key, old)) return error("read", code);
  if (!old) return {};
  if (!all_) next_digest_ -= row_digest(key, *old);
  delete_row_.bind_blob(1, key);
  if (const int code = delete_row_.step(); code != SQLITE_DONE) return error("write", code);
  note_change(key);
  return {};
}

Result<> Database::drop_unseen() {
  std::vector<std::string> keys;
  int code = unseen_.step();
  for (; code == SQLITE_ROW; code = unseen_.step()) keys.emplace_back(unseen_.blob(0));
  if (code != SQLITE_DONE) return error("read", code);
  for (const std::string& key : keys) TRY(erase(key));
  return {};
}

int Database::insert(size_t table, const Columns& columns) {
  sqlite::Statement& statement = insert_[table];
  for (size_t i = 0; i < columns.size(); ++i) statement.bind(static_cast<int>(i + 1), columns[i]);
  const int code = statement.step();
  return code == SQLITE_DONE ? SQLITE_OK : code;
}

Result<> Database::derive() {
  // All old rows go first, since a row may take over the unique name of another.
  for (const auto& [table, key] : changed_) {
    const sqlite::Value first = readable_sql_tables()[table].first_column_of(key);
    delete_[table].bind(1, first);
    if (const int code = delete_[table].step(); code != SQLITE_DONE) return error("write", code);
  }
  int read_code = SQLITE_OK;
  const FindRow find_row = [&](const std::string& key) {
    std::optional<std::string> value;
    if (read_code == SQLITE_OK) read_code = find(key, value);
    return value;
  };
  for (const auto& [table, key] : changed_) {
    const std::optional<std::string> value = find_row(key);
    const auto rows =
        value ? readable_sql_tables()[table].rows_of(key, *value, find_row) : std::vector<Columns>();
    if (read_code != SQLITE_OK) return error("read", read_code);
    if (!rows) return Error::corrupt("invalid row in " + path_);
    for (const Columns& columns : *rows) {
      if (const int code = insert(table, columns)) return error("write", code);
    }
  }
  changed_.clear();
  return {};
}

Result<> Database::put_meta(std::string_view key, const sqlite::Value& value) {
  put_meta_.bind_text(1, key);
  put_meta_.bind(2, value);
  const int code = put_meta_.step();
  return code == SQLITE_DONE ? Result<>() : error("write", code);
}

Result<> Database::commit(const Base& base, const std::string& node_id, int64_t wall_ms) {
  if (all_) {
    if (const auto failed = drop_unseen().failure()) return undo(*failed);
  }
  if (const auto failed = derive().failure()) return undo(*failed);
  // A little shorter, so that a commit that comes slightly early still writes the heartbeat.
  const int64_t interval = in_ms(limits::kProjectionHeartbeat) * 9 / 10;
  const bool beats = wall_ms >= heartbeat_ms_ + interval || wall_ms < heartbeat_ms_;
  const std::string cluster = base.configuration ? base.configuration->cluster_id.hex() : "";
  const std::pair<std::string_view, sqlite::Value> meta[] = {
      {"cluster_id", cluster},
      {"node_id", node_id},
      {"applied_index", static_cast<int64_t>(base.index.value)},
      {"applied_term", static_cast<int64_t>(base.term.value)},
      {"applied_lease_ms", base.stamp.lease_ms},
      {"applied_wall_ms", base.stamp.wall_ms},
      {"schema", int64_t{kDatabaseVersion}},
  };
  for (const auto& [key, value] : meta) {
    if (const auto failed = put_meta(key, value).failure()) return undo(*failed);
  }
  if (beats) {
    if (const auto failed = put_meta("heartbeat_at", rfc3339(wall_ms)).failure()) return undo(*failed);
  }
  if (const int code = commit_.step(); code != SQLITE_DONE) return undo(error("write", code));
  if (beats) heartbeat_ms_ = wall_ms;
  if (all_ || digest_) digest_ = next_digest_;
  all_ = false;
  return shorten_wal();
}

// Litestream's own checkpoints keep the WAL at a quarter of this size. This is for nodes without Litestream.
// If Litestream holds the lock, that is no error: it does the checkpoint itself.
Result<> Database::shorten_wal() {
  constexpr int kStep = 1'024;
  constexpr auto kFrames = static_cast<int>(limits::kDatabaseWalBytes / kPageBytes);
  if (*wal_frames_ < kFrames) next_checkpoint_ = kFrames;
  if (*wal_frames_ < next_checkpoint_) return {};
  next_checkpoint_ = *wal_frames_ + kStep;
  const int code =
      sqlite3_wal_checkpoint_v2(connection_.get(), nullptr, SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
  const bool is_harmless = code == SQLITE_OK || code == SQLITE_BUSY || code == SQLITE_LOCKED;
  return is_harmless ? Result<>() : error("write", code);
}

}  // namespace patronus
