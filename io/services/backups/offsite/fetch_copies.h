// Builds a state from Litestream's copies of the database, and from the whole copies that releases up to
// 0.4.0 wrote beside them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"
#include "io/storage/archive/objects.h"

namespace patronus::backup {

struct CopyRequest {
  Target target = {};
  ClusterId cluster = {};
  std::vector<NodeId> nodes = {};     // use these nodes' copies; empty for all
  std::optional<int64_t> at_ms = {};  // latest if empty
  std::string file = {};              // the snapshot file that gets the state
  std::string scratch = {};           // a directory with space for two databases and a snapshot
  std::string litestream = "litestream";
  // If a copy can't be read, fail, since it may be the latest one. Damaged copies are passed over anyway.
  bool needs_all = true;
  // Fail if the keys are missing, or much older than the database.
  bool needs_keys = true;
  std::function<void(const std::string& line)> say = {};  // gets progress lines
};

// How recent the fetched state is. The keys come from a separate copy, and may be older than the rest.
struct StateOrigin {
  Index index;
  int64_t wall_ms = 0;
  Index keys_index;     // 0 if the keys of all namespaces are lost
  int64_t keys_ms = 0;  // at most wall_ms
  NodeId node = {};     // whose database was used
};

// `objects` is null if only Litestream can read the target. The error is one line.
Result<StateOrigin> fetch_copies(Objects* objects, const CopyRequest& request);

}  // namespace patronus::backup
