// What the operations of Redis clients do, each in a transaction.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/state/kv/transaction.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/result.h"

namespace patronus {

// run.cpp and holdings.cpp
WriteResult run(const RedisOp& op, Transaction& keys);
WriteResult run(const RedisHolderOp& op, Transaction& keys);

namespace redis {

// Removes a holder that has ended, after all that it has held; that may take more than `count_max` steps.
// Returns how many it has taken.
size_t remove_holder(std::string_view key, size_t count_max, patronus::Transaction& keys);

}  // namespace redis
}  // namespace patronus
