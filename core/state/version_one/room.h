// The quota check of cluster version 1. It refuses a write if an upper bound of the added bytes doesn't fit,
// and ignores the bytes that the write replaces. So a write that passes this check also passes
// Transaction::commit(). In later versions, these functions always return false.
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
