// Runs a unit that was staged, as a long write if it is too much for one entry
// (core/state/long_writes/README.md).
#pragma once

#include "core/state/kv/transaction.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/result.h"

namespace patronus::redis {

// The operation has one unit, with all its bytes.
[[nodiscard]] WriteResult run_staged(RedisOp op, patronus::Transaction& keys);

}  // namespace patronus::redis
