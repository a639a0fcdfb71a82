// Runs the program Litestream to restore databases, and reads the files that it keeps beside a database.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/services/backups/offsite/shipping.h"
#include "io/storage/archive/target.h"

namespace patronus::backup {

// Runs `litestream version`. Returns an error for the operator if the program can't be run or is of another
// series than kLitestreamVersion: these have other commands and keep other files.
Result<> check_litestream(const std::string& program, const std::function<void()>& meanwhile = {});

// The current generation, from Litestream's directory beside the database; empty if there is none.
[[nodiscard]] std::string generation_of(const std::string& database);

// The end of the WAL that Litestream has copied in this generation, from its shadow WAL files. Litestream's
// metric litestream_shadow_wal_size is the total size of these files, so with two files no replica's offset
// ever reaches it.
[[nodiscard]] LogPosition shadow_end(const std::string& database, const std::string& generation);

// The size of the files that Litestream keeps beside the database until every target has them.
[[nodiscard]] uint64_t backlog_bytes(const std::string& database);
// Deletes them. Litestream must not run. It then begins a new generation with a copy of the whole database.
void drop_backlog(const std::string& database);

// A node's database at a target.
struct Shipped {
  std::string program = "litestream";
  Target target;
  std::string path;     // below the target: <cluster id>/<node id>
  std::string scratch;  // directory for temporary files and the restored copy
  std::function<void()> meanwhile;
  std::function<void(const std::string& line)> progress;
};

// A line of the output of `litestream generations`.
struct Generation {
  std::string name;
  int64_t start_ms = 0;
  int64_t end_ms = 0;  // in whole seconds: the real end may be up to a second later

  friend bool operator==(const Generation&, const Generation&) = default;
};
[[nodiscard]] std::vector<Generation> parse_generations(const std::string& output);
Result<std::vector<Generation>> list_generations(const Shipped& what);

// A restore to try: a generation, completely or up to a time.
struct Ask {
  std::string generation;
  std::optional<int64_t> at_ms;

  friend bool operator==(const Ask&, const Ask&) = default;
};
// The restores to try for this time, those with the latest data first; at most kBackupTimeTries.
[[nodiscard]] std::vector<Ask> asks_for(std::vector<Generation> generations, int64_t at_ms);

struct RestoreFault {
  std::string text;
  bool is_damage = false;  // of the copy itself; any other fault may be temporary
};
// Restores into the scratch directory and returns the path; empty if the target has no such copy. Replaces an
// earlier one there.
Result<std::string, RestoreFault> restore(const Shipped& what, const Ask& ask);

}  // namespace patronus::backup
