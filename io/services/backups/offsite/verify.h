// Checks that a target's copy can be restored, and matches the node's database.
#pragma once

#include <string>

#include "io/services/backups/offsite/mailbox.h"
#include "io/storage/archive/target.h"

namespace patronus::backup {

struct Verify {
  std::string database;  // of the running node
  std::string scratch;   // an empty directory with space for a database
  std::string litestream = "litestream";
};
// Restores the copy, runs PRAGMA integrity_check on it, and compares the row counts of all tables with those
// that the live database had at the same index. May take long.
[[nodiscard]] VerifyReport verify(const Verify& what, const Target& target);

}  // namespace patronus::backup
