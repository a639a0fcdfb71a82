// The dashboard's database: a SQLite file with a copy of rows of the state (core/node/database_copy.h) and
// readable tables made from them, for Litestream and other programs. The node never reads it to make
// decisions, and can rebuild it from the state at any time. So it runs in WAL mode with synchronous=NORMAL: a
// power failure may lose the last transactions, but the file stays consistent. SQLite's automatic checkpoints
// are off, since Litestream does them (database.cpp).
//
// Use it from one thread at a time. The caller quarantines a damaged file (database_files.h) and fills a new
// one.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/node/effect.h"
#include "io/storage/bundled_storage.h"
#include "io/storage/sqlite.h"

namespace patronus {

inline constexpr int kPageBytes = 4'096;
inline constexpr int kDatabaseVersion = 1;               // PRAGMA user_version
inline constexpr int kDatabaseApplication = 0x5054524e;  // PRAGMA application_id: PTRN

// schema.cpp. Those of the bundled application, and the audit log.
[[nodiscard]] const std::vector<SqlTable>& readable_sql_tables();
// SQL that creates all tables in an empty database.
[[nodiscard]] std::string database_schema();

// The kinds of its errors:
//   kCorrupt      The content isn't what was written, or another file has replaced the one that was opened.
//   kUnsupported  Another program or a later version has written it.
//   kTemporary    The disk is full or another program holds the lock. The transaction is undone; try again.
//   kFailed       It can't be opened or written.
class Database {
 public:
  // Opens the file; creates it if there is none.
  static Result<Database> open(const std::string& path);
  Database(Database&&) = default;
  Database& operator=(Database&&) = delete;  // it would close the connection before its statements
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database() = default;

  // Writes a transaction: begin(), put() for each piece, commit(). Commit applies all of it, or nothing.
  // `all`: the rows that follow are the complete content, so others are deleted. Equal rows aren't written
  // again, so that Litestream has nothing to copy. An error undoes the transaction.
  Result<> begin(bool all);
  Result<> put(const std::vector<Row>& rows);
  Result<> commit(const Base& base, const std::string& node_id, int64_t wall_ms);
  bool in_transaction() const { return connection_ && sqlite3_get_autocommit(connection_.get()) == 0; }
  void abandon();

  // The cheap check: the path still leads to the open file, and its header and size are correct. It reads
  // through SQLite's own handle, since closing a second descriptor would release SQLite's locks. A wrong size
  // is an error only after `kDatabaseSuspicions` checks in a row, since a checkpoint by another process
  // writes the header before it extends the file.
  Result<> check();
  // True if the last check saw a wrong size that isn't an error yet.
  bool is_suspected() const { return suspicions_ > 0; }
  // The full check, with a new connection that has nothing in its cache: SQLite's integrity_check; whether
  // the readable tables match the rows; and whether the rows are those that were written, if this process has
  // filled the database. kCancelled if `stop` became true.
  Result<> check_all(const std::atomic<bool>& stop) const;

  // Rows that this connection has written or deleted so far, in all tables.
  int64_t changes() const { return sqlite3_total_changes64(connection_.get()); }
  // Size of the file, without the WAL.
  uint64_t bytes() const;

 private:
  struct Identity {
    uint64_t device = 0;
    uint64_t inode = 0;
    friend bool operator==(const Identity&, const Identity&) = default;
  };

  explicit Database(std::string path) : path_(std::move(path)) {}
  static std::optional<Identity> identity_of(const std::string& path);
  static Result<> look(const std::string& path, bool& is_there);
  static Result<> create(const std::string& path);
  Result<> connect();
  Result<> prepare();
  Result<> put(const Row& row);
  Result<> erase(std::string_view key);
  // Reads a row's value; empty if there is none. Returns SQLITE_OK or an error code, like all functions here
  // that return int.
  [[nodiscard]] int find(std::string_view key, std::optional<std::string>& value);
  void note_change(std::string_view key);
  Result<> drop_unseen();
  // Updates the readable tables for the changed rows.
  Result<> derive();
  [[nodiscard]] int insert(size_t table, const Columns& columns);
  Result<> put_meta(std::string_view key, const sqlite::Value& value);
  Result<> shorten_wal();
  Result<> read_header(std::string& header, uint64_t& size) const;
  Error error(std::string_view what, int code) const;
  Error undo(const Error& error);

  std::string path_;
  sqlite::Connection connection_;  // declared before the statements: they must be destroyed first
  std::optional<Identity> identity_;
  std::string header_;  // the part of the file's header that never changes
  int suspicions_ = 0;
  int64_t heartbeat_ms_ = 0;
  // SQLite's WAL hook keeps the address of the number.
  std::unique_ptr<int> wal_frames_ = std::make_unique<int>(0);
  int next_checkpoint_ = 0;
  std::optional<uint64_t> digest_;  // sum over all rows; empty until the database was filled

  // The current transaction.
  bool all_ = false;
  uint64_t next_digest_ = 0;
  std::set<std::pair<size_t, std::string>>
      changed_;  // readable tables, and their sources that need an update

  sqlite::Statement begin_, commit_, rollback_;
  sqlite::Statement find_row_, put_row_, delete_row_;
  sqlite::Statement see_, forget_seen_, unseen_;
  sqlite::Statement put_meta_;
  std::vector<sqlite::Statement> insert_;  // for each readable table, like the next
  std::vector<sqlite::Statement> delete_;
};

// Turns SQLite's error code into an error. Some codes mean a full disk if the disk of `path` has little free
// space.
[[nodiscard]] Error database_error(const std::string& path, std::string_view what, int code,
                                   std::string_view text);
// Checks the content (database_check.cpp). The connection must be new, with nothing in its cache. `digest`:
// the expected sum over all rows, if known.
Result<> check_content(sqlite3* connection, const std::string& path, const std::optional<uint64_t>& digest,
                       const std::atomic<bool>& stop);
[[nodiscard]] uint64_t row_digest(std::string_view key, std::string_view value);

}  // namespace patronus
