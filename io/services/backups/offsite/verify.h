// Checks that a target's copies can be restored, and match the node's database and keys.
#pragma once

#include <string>

#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/mailbox.h"
#include "io/storage/archive/target.h"

namespace patronus::backup {

struct Verify {
  std::string database;        // of the running node
  std::string data_directory;  // of that node
  std::string scratch;         // an empty directory with space for a database and a snapshot
  std::string litestream = "litestream";
  Duration state_interval{};  // between copies of the state
  Duration archive_patience = limits::kBackupArchivePatience;
};
// Restores the copy, runs PRAGMA integrity_check on it, and compares the row counts of all tables with those
// that the live database had at the same index. Then checks the keys (verify_keys.h). May take long.
[[nodiscard]] VerifyReport verify(const Verify& what, const Target& target);

}  // namespace patronus::backup
