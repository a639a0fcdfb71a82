// Runs a staged unit: a command or transaction that reached the log in chunks. It becomes a long write if it
// is too much work for one log entry (core/state/long_writes/README.md).
#pragma once

#include "core/state/kv/transaction.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/result.h"

namespace patronus::redis {

// `op` must have exactly one unit, with its chunks already reassembled.
[[nodiscard]] WriteResult run_staged(RedisOp op, patronus::Transaction& keys);

}  // namespace patronus::redis
