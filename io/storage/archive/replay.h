// Builds the state at a point in time from an archive, and verifies an archive in the same way.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus {
class Store;
}

namespace patronus::archive {

// The point to restore: a time or a revision. If neither is set, it is the end of the archive.
struct Point {
  std::optional<int64_t> at_ms = {};  // by the cluster's clock (time_search.h)
  std::optional<Index> revision = {};
  bool stops_at_damage = false;  // on damage, warn and return the state reached so far
};

// Callbacks for a replay. Each may be empty.
struct ReplayHooks {
  // Gets frequent progress messages for the operator.
  std::function<void(const std::string&)> progress = {};
  // Gets a warning about damage that the replay has worked around.
  std::function<void(const std::string&)> warn = {};
  // True if the replay may use `bytes` of memory.
  std::function<bool(uint64_t bytes)> has_memory = {};
  // Gets the state of a base before the first entry is applied.
  std::function<void(Store&)> prepare = {};
  // Gets the state that a replay has reached.
  std::function<void(const Store&)> finish = {};
  // Gets each row of a base.
  std::function<void(std::string_view key, std::string_view value)> row = {};
};

struct Replayed {
  Snapshot snapshot;
  uint64_t state_hash = 0;
  int64_t wall_ms = 0;   // of its last entry
  Index base;            // from which it was replayed
  bool is_last = false;  // the archive has no later entry
};

// Reads all rows of the base, without building a state.
Result<> read_base(Archive& archive, const BaseName& base, const ReplayHooks& hooks);

// Builds the state at `point`. If `write` is set, it gets the state in chunks, in the ordinary snapshot
// format. Unless `point.stops_at_damage` is set, damage is an error that names the object and the last
// restorable time.
Result<Replayed> replay(Archive& archive, const Point& point, const ReplayHooks& hooks,
                        const std::function<Result<>(std::string_view)>& write);

struct Verification {
  bool ok = false;
  bool was_unreachable = false;  // the target has failed, so nothing is known
  bool needs_base = false;       // the newest base, or the log after it, is damaged
  Index revision = {};           // the last revision that was read
  uint64_t objects = 0;
  std::string detail;       // what was compared, or what is wrong
  bool is_corrupt = false;  // an object is there, and has the wrong content
};

// Replays from each of the newest `bases_max` bases to the next one, and then to the end of the log. The
// hashes must be those that the cluster had. Without the memory for a state, it only decrypts all objects and
// checks that none is missing.
[[nodiscard]] Verification verify(Archive& archive, size_t bases_max, const ReplayHooks& hooks);

}  // namespace patronus::archive
