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

// Removes the records of an expired holder (holdings.h), and then the holder itself. That may take several
// calls, since each stops after about `count_max` steps. Returns the number of steps used.
size_t remove_holder(std::string_view key, size_t count_max, patronus::Transaction& keys);

}  // namespace redis
}  // namespace patronus
