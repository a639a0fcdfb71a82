// Finds the best copy of a node's database at a target, by its content: the one with the highest entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/litestream.h"

namespace patronus::backup {

struct CopyCriteria {
  std::optional<int64_t> at_ms;  // the copy's last entry must not be later, by the cluster's clock
  std::string generation;        // empty: any
};

struct BestCopy {
  // The restored and checked database, in the scratch directory. It replaces an earlier one there.
  std::string path;  // empty if there is none
  DatabaseMeta meta;
  // One line for each copy that was skipped. A better copy may be among them.
  std::vector<std::string> damaged;
  std::vector<std::string> unread;  // could not be read now; a retry may succeed
};

[[nodiscard]] BestCopy restore_best(const Shipped& what, const CopyCriteria& criteria);

}  // namespace patronus::backup
