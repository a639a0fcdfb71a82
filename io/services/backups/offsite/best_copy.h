// Finds the best copy of a node's database at a target, by its content: the one with the highest entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/litestream.h"

namespace patronus::backup {

struct CopyWish {
  std::optional<int64_t> at_ms;  // its last entry is not later, by the cluster's clock
  std::string generation;        // empty: any
};

struct BestCopy {
  // The restored and checked database, in the scratch directory. It replaces an earlier one there.
  std::string path;  // empty if there is none
  DatabaseMeta meta;
  // What was passed over; a better copy may be among it. One line each.
  std::vector<std::string> damaged;
  std::vector<std::string> unread;  // it may be readable later
};

[[nodiscard]] BestCopy restore_best(const Shipped& what, const CopyWish& criteria);

}  // namespace patronus::backup
