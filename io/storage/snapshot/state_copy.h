// Copies the checkpoint store to a snapshot and checks it against the state's hash. A snapshot of a damaged
// store must not be used: a node that starts from it has nothing to compare it with.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/snapshot/snapshot.h"
#include "core/state/checkpoint.h"
#include "core/state/store.h"
#include "io/storage/snapshot/format.h"

namespace patronus {

class StateCopy {
 public:
  // The state must not be empty. Appends to `out` like Encoder.
  StateCopy(const CheckpointEnd& of, std::string& out)
      : encoder_(of, out), check_(of.base, false), expected_hash_(of.state_hash) {}

  // Adds a row of the checkpoint store; rows must come in ascending order of their keys. An error says
  // how the store is damaged; then it must not be called again.
  Result<> add(std::string_view key, std::string_view value, std::string& out);
  Result<> finish(std::string& out);
  // Valid after finish().
  Snapshot snapshot() const { return encoder_.snapshot(); }

 private:
  snapshot::Encoder encoder_;
  StoreLoader check_;
  uint64_t expected_hash_;
};

}  // namespace patronus
