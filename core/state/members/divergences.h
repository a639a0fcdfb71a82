// The history of states that differed. Each record is a key of the system, which every version can store:
// most states differ during an upgrade. apply() never reads them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/kv/key_ops.h"
#include "core/state/system_data.h"

namespace patronus {

class StateView;

struct Divergence {
  NodeId node;
  Incarnation incarnation;
  Index index;  // at which it was noticed
  int64_t wall_ms = 0;
  bool has_majority = false;  // the node differed from a majority; else from some node, and no hash had one

  void serialize(auto& ar) {
    ar(node, limits::kNodeIdBytesMax);
    ar(incarnation);
    ar(index);
    ar(wall_ms);
    ar(has_majority);
  }
  friend bool operator==(const Divergence&, const Divergence&) = default;
};

// A data directory has one record with a majority at most, and one without.
[[nodiscard]] bool is_recorded(const StateView& store, const Divergence& divergence);
[[nodiscard]] BatchOp record(const Divergence& divergence);
// The latest first.
[[nodiscard]] std::vector<Divergence> divergences_in(const StateView& store);

}  // namespace patronus
