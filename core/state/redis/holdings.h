// Replicates the client state that all nodes must know: subscriptions, places in the queues of blocking pops,
// and popped elements that aren't delivered yet. A holder is a node's process, which owns such records like a
// lease. A ticket identifies one blocking command of a holder. The records are system keys:
//
//   _redis_holders  a random number of a process           expires unless the node renews it
//   _redis_held     holder, then ticket or subscription    its keys in the index, and what undoes its pop
//   _redis_index    'q', hash of the key, entry, waiter    a place, in the order of arrival
//                   's', subscription, holder              the number of clients
//                   'p', holder, ticket, offset            a piece of what undoes a pop, if that is large
//
// From protocol::kCountedMemory on, keys in the last two namespaces have the application as their content
// type (Keys::held_bytes()). The records of an expired holder are ignored. Later log entries remove them, and
// put the popped elements back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/state/kv/transaction.h"
#include "core/state/redis/call.h"

namespace patronus::protocol {
// FLUSHDB also deletes the elements that an expired holder has returned in the same log entry.
inline constexpr Version kFlushedReturns = 5;
}  // namespace patronus::protocol

namespace patronus::redis {

[[nodiscard]] bool is_holding(const Keys& keys, uint64_t holder);
// True if the waiter is in its queues, or has popped elements that aren't delivered yet.
[[nodiscard]] bool is_waiting(const Keys& keys, const Waiter& waiter);
// The longest-waiting clients of a key or of a queue_of_group(), at most `count_max`. It scans at most
// limits::kRedisWaitersSeen places.
[[nodiscard]] std::vector<Waiter> first_waiters(const Keys& keys, std::string_view ns, std::string_view key,
                                                size_t count_max);
// Records the outcome of a blocking pop: the client's places in the queues, or how to undo the pop. Returns
// true if it has popped elements.
bool note_waiter(Call& call, Index at);

// Visits, for each node, the application's subscriptions of this kind: all, or those with one name.
using SubscriptionVisitor = std::function<void(std::string_view name, size_t clients)>;
void for_each_subscription(Call& call, ChannelKind kind, const std::string_view* name,
                           const SubscriptionVisitor& visit);

}  // namespace patronus::redis
