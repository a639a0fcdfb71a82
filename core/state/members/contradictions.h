// Members whose log contradicts the cluster's (core/node/belonging/log_comparison.h). Each record is a key of
// the system, which every version can store. apply() never reads them.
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
  bool is_reported = true;  // false: only a leader's entries show it, so the other node doesn't know
  WallTime since;

  void serialize(auto& ar) {
    ar(incarnation);
    ar(first);
    ar(last);
    ar(since.unix_ms);
  }
};

// A node's id has one record. It counts as long as that data directory is a member.
[[nodiscard]] BatchOp record_of(const NodeId& id, const Contradiction& contradiction);
[[nodiscard]] BatchOp delete_record_of(const NodeId& id);
[[nodiscard]] std::optional<Contradiction> recorded(const StateView& store, const NodeId& id,
                                                    Incarnation incarnation);

}  // namespace patronus
