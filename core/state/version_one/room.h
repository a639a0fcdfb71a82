// The quota of protocol version 1, which a cluster applies until it is upgraded. It refuses a write by an
// upper bound of what the write adds, whatever it replaces. So what passes here also passes
// Transaction::commit(). In later versions, nothing lacks room by these functions.
//
// The rest of that version's keyspace is its change log (core/state/version_one/shared_log.h).
#pragma once

#include <vector>

#include "core/state/kv/key_ops.h"
#include "core/state/kv/transaction.h"
#include "core/state/version_one/edit_ops.h"

namespace patronus::version_one {

[[nodiscard]] bool lacks_room(const PutOp& op, const Transaction& keys);
// For the steps of a batch, before the first one is executed.
[[nodiscard]] bool lacks_room(const BatchOp& op, const std::vector<const BatchStep*>& steps,
                              const Transaction& keys);
[[nodiscard]] bool lacks_room(const EditOp& op, const Transaction& keys);

}  // namespace patronus::version_one
