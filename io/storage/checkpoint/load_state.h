// Builds the state from the checkpoint store at the start. Used by one thread, before the node runs.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/base/result.h"
#include "core/state/store.h"
#include "core/wal/judgement.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/log/log_directory.h"

namespace patronus {

struct LoadedState {
  CheckpointStore checkpoint_store;
  Store store;
};

// Why the state can't be loaded.
struct StateFault {
  enum class Kind : uint8_t {
    kUnreadable,  // a disk error
    kNewer,       // a later version wrote the store
    kDamaged,     // the checkpoint store is damaged
    kMisfit,      // the checkpoint store doesn't belong to this log; see `verdict`
  };
  Kind kind = Kind::kUnreadable;
  BootVerdict verdict = BootVerdict::kFits;
  std::string reason;
};

// Called from time to time with the number of rows read, and how much of the work that is; 0 if unknown.
using LoadProgress = std::function<void(uint64_t rows, uint64_t percent)>;

// Opens or creates the checkpoint store of a data directory and builds the state from it; the state is empty
// if the store is new. Checks the state's hash, and that the log continues from the checkpoint. If the store
// was received from another node and the log ends before it, the log is restarted after the checkpoint.
Result<LoadedState, StateFault> load_state(LogDirectory& directory, size_t map_bytes,
                                           const LoadProgress& progress);

[[nodiscard]] std::string checkpoint_path(const std::string& directory);

}  // namespace patronus
