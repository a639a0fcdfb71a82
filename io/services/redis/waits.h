// Clients that wait in a blocking command. A blocked pop has a place in the cluster's queue for each of its
// keys (core/state/redis/holdings.h). Its node sends the command again when it is the client's turn, so no
// element is popped for a client of a node that has died.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/state/unit_result.h"
#include "io/node/gateway/change_follower.h"
#include "io/node/gateway/gateway.h"
#include "io/services/redis/clients.h"
#include "io/services/redis/counting.h"
#include "io/services/redis/holder.h"

namespace patronus::redis {

class Waits {
 public:
  // Runs a blocked client's command again.
  using TryAgain = std::function<void(ConnId conn, bool overtakes, Now now)>;

  Waits(Gateway& gateway, Clients& clients, CommandCounter& counter, Holder& holder, TryAgain try_again)
      : gateway_(gateway),
        clients_(clients),
        counter_(counter),
        holder_(holder),
        try_again_(std::move(try_again)) {}

  // For a command that takes a place in the cluster's queues.
  [[nodiscard]] Waiter new_waiter(Now now) { return {holder_.id(now), ++last_ticket_}; }
  void block(ConnId conn, Connection& client, Task&& task, const UnitResult& result, Now now);
  void unblock(ConnId conn, Connection& client);
  void wake_blocked(Now now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] bool empty() const { return blocked_.empty(); }
  [[nodiscard]] std::set<ConnId> all() const;

 private:
  using KeyName = std::pair<std::string, std::string>;  // namespace and key
  // An element is available, but the client `first` of another node is ahead in the queue. After `until`, a
  // local client may overtake it.
  struct Stall {
    Instant until;
    Waiter first;
  };
  // The blocked consumers of one consumer group.
  struct Consumers {
    std::map<uint64_t, ConnId> blocked;  // in the order of arrival
    std::optional<Stall> stall;
  };
  // This node's clients that are blocked on one key.
  struct Interest {
    std::map<uint64_t, ConnId> blocked;  // in the order of arrival
    std::map<std::string, Consumers> groups;

    [[nodiscard]] bool empty() const { return blocked.empty() && groups.empty(); }
  };

  // Unblocks the client, and sends it Blocked::reply.
  void give_up(ConnId conn, Connection& client);
  // Adds to `to_offer_` the awaited keys that log entries have changed since the last call.
  void follow_changes();
  // Retries the commands of the blocked clients whose turn it is to pop from this key.
  void offer(const KeyName& name, Now now);

  // consumers.cpp
  void enlist_consumer(ConnId conn, Connection& client);
  void choose_consumers(const KeyName& name, const std::string& group, Consumers& waiting, size_t entries,
                        std::vector<std::pair<ConnId, bool>>& chosen, Now now);
  void offer_to_consumers(const KeyName& name, Now now);

  Gateway& gateway_;
  Clients& clients_;
  CommandCounter& counter_;
  Holder& holder_;
  TryAgain try_again_;
  uint64_t last_ticket_ = 0;
  std::map<KeyName, Interest> interests_;
  ChangeFollower followed_;
  std::set<KeyName> to_offer_;  // keys that may have elements for blocked clients
  std::map<KeyName, Stall> stalls_;
  std::set<std::pair<Instant, ConnId>> blocked_;  // ordered by timeout
};

}  // namespace patronus::redis
