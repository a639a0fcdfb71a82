// Lists who has changed what, from the log of an archive. It shows no keys and no values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

// What a restore must cover to undo an operation.
struct Undo {
  std::string scope;  // "namespace", "app" or "everything"; empty if no restore undoes it
  std::string name;   // of the namespace or application
};

// The operations of one kind that one caller has sent to one namespace within one second. The log doesn't say
// whether they succeeded.
struct Change {
  Index revision;       // of the first one
  int64_t wall_ms = 0;  // of the first one
  std::string caller;   // the id of a user or a token; empty: the cluster itself
  std::string ns;       // empty if they don't concern keys
  std::string operation;
  uint64_t count = 0;
  Undo undo = {};
};

struct ChangeQuery {
  int64_t since_ms = 0;
  std::optional<int64_t> until_ms = {};
  Index after = {};                          // the cursor of the previous page
  std::vector<std::string> namespaces = {};  // empty: all changes
  std::optional<Stamp> now = {};  // the cluster's time, which reveals stamps of a clock that was ahead
};

struct ChangePage {
  std::vector<Change> changes;  // a gap in the archive is a change with the operation kGapOperation
  Index cursor;                 // 0 on the last page
};
inline constexpr const char* kGapOperation = "missing entries";

Result<ChangePage> list_changes(Archive& archive, const ChangeQuery& query);

// Estimates how many of the segment's bytes belong to each namespace, from a few entries that are sampled at
// equal byte distances. A Redis entry counts for the database of its first command.
[[nodiscard]] std::map<std::string, uint64_t> sample_namespaces(const Segment& segment);

}  // namespace patronus::archive
