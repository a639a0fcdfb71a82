// Records of nodes whose state hash has differed from other members'. Each record is an ordinary system key,
// so every cluster version can store it; that matters because most divergences occur during an upgrade.
// apply() never reads the records.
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
  // True if the node differed from a majority; false if no hash had a majority.
  bool has_majority = false;

  void serialize(auto& ar) {
    ar(node, limits::kNodeIdBytesMax);
    ar(incarnation);
    ar(index);
    ar(wall_ms);
    ar(has_majority);
  }
  friend bool operator==(const Divergence&, const Divergence&) = default;
};

// Each incarnation (data directory) has at most two records: one with `has_majority`, and one without.
[[nodiscard]] bool is_recorded(const StateView& store, const Divergence& divergence);
[[nodiscard]] BatchOp record(const Divergence& divergence);
// Returns all records, the latest first.
[[nodiscard]] std::vector<Divergence> divergences_in(const StateView& store);

}  // namespace patronus
