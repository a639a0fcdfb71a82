// What nodes hold for their clients, so that all nodes know of it: subscriptions, places in the queues of
// blocking pops, and popped elements that aren't delivered yet. They are keys of the system:
//
//   _redis_holders  a random number of a process           expires unless the node renews it
//   _redis_held     holder, then ticket or subscription    its keys in the index, and what undoes its pop
//   _redis_index    'q', hash of the key, entry, waiter    a place, in the order of arrival
//                   's', subscription, holder              the number of clients
//                   'p', holder, ticket, offset            a piece of what undoes a pop, if that is large
//
// From protocol::kCountedMemory on, the content type of the last two is the application (Keys::held_bytes()).
// What an ended holder has held counts no more. Later entries remove it, and put its popped elements back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/kv/transaction.h"
#include "core/state/redis/call.h"

namespace patronus::redis {

[[nodiscard]] bool is_holding(const Keys& keys, uint64_t holder);
// True if it has its places, or something was popped for it.
[[nodiscard]] bool is_waiting(const Keys& keys, const Waiter& waiter);
// Those that have waited longest for the key, or in queue_of_group(): at most so many, and
// limits::kRedisWaitersSeen.
[[nodiscard]] std::vector<Waiter> first_waiters(const Keys& keys, std::string_view ns, std::string_view key,
                                                size_t count_max);
// Records what a blocking pop has led to. True if it holds elements.
bool note_waiter(Call& call, Index at);

// Visits, for each node, the application's subscriptions of this kind: all, or those with one name.
using SubscriptionVisitor = std::function<void(std::string_view name, size_t clients)>;
void for_each_subscription(Call& call, ChannelKind kind, const std::string_view* name,
                           const SubscriptionVisitor& visit);

}  // namespace patronus::redis
