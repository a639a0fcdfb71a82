// The verbs of patronusctl backup that don't ask the cluster: run, verify --db, restore; also render
// litestream.
#pragma once

#include <string>

#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verb.h"
#include "io/storage/archive/target.h"

namespace patronus::ctl {

// Options for all of these verbs, from flags or PATRONUS_X.
struct LocalBackup {
  std::string targets;
  std::string database;  // empty: dashboard.db, where a node keeps it by default
  std::string data_directory = "/data/raft";
  std::string litestream = "litestream";
};
[[nodiscard]] Option targets_option(LocalBackup& given);
[[nodiscard]] Option database_option(LocalBackup& given);
[[nodiscard]] Option data_directory_option(LocalBackup& given);
[[nodiscard]] Option litestream_option(LocalBackup& given);

// The given path, or the node's default.
[[nodiscard]] std::string database_of(const LocalBackup& given);

// Verifies the copies of this machine's database now. Returns the exit code.
[[nodiscard]] int verify_here(Printer printer, const LocalBackup& given);

}  // namespace patronus::ctl
