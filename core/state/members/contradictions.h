// Records of members whose log conflicts with the cluster's (core/node/belonging/log_comparison.h). Each
// record is an ordinary system key, so every cluster version can store it. apply() never reads the records.
#pragma once

#include <optional>
#include <string_view>

#include "core/base/time.h"
#include "core/base/types.h"
#include "core/state/kv/key_ops.h"
#include "core/state/system_data.h"

namespace patronus {

class StateView;

struct Contradiction {
  Incarnation incarnation;  // of the other node
  Index first;              // from here on the logs differ
  Index last;               // the other node's commit index, and at least `first`
  // False if only the leader's append requests show the conflict, so the other node doesn't know of it.
  bool is_reported = true;
  WallTime since;

  void serialize(auto& ar) {
    ar(incarnation);
    ar(first);
    ar(last);
    ar(since.unix_ms);
  }
};

// There is one record per node id. It is valid as long as that incarnation (data directory) is a member.
[[nodiscard]] BatchOp record_of(const NodeId& id, const Contradiction& contradiction);
[[nodiscard]] BatchOp delete_record_of(const NodeId& id);
[[nodiscard]] std::optional<Contradiction> recorded(const StateView& store, const NodeId& id,
                                                    Incarnation incarnation);

}  // namespace patronus
