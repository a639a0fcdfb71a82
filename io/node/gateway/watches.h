// Who watches which keys, and how many watches a user may have.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string>

#include "core/base/types.h"
#include "core/state/state_view.h"
#include "io/base/limits.h"
#include "io/base/shares.h"
#include "io/node/gateway/change_follower.h"
#include "io/node/gateway/watch_index.h"
#include "io/node/ports.h"

namespace patronus {

struct Watch {
  std::string ns;
  std::string prefix;
  Index from;  // the first revision that is sent
};

class Watches {
 public:
  class Subscriber {
   public:
    virtual ~Subscriber() = default;
    // There may be changes after `revision` that the client lacks.
    virtual void lag_from(Index revision) = 0;
  };

  // True if the user may open `count` more watches.
  [[nodiscard]] bool has_room(const std::string& user, size_t count) const {
    return shares_.has_room(user, count);
  }
  // `subscriber` and `watched` must live until unsubscribe(). A connection may subscribe several times.
  [[nodiscard]] SubscriptionId subscribe(ConnId conn, Subscriber& subscriber, const std::string& user,
                                         std::span<const Watch> watched);
  void unsubscribe(SubscriptionId id);

  // Calls lag_from() of each subscriber whose keys have changed since the last call, and returns their
  // connections.
  [[nodiscard]] std::set<ConnId> update(const StateView& store);
  // Everything up to here was compared with the watches, except in namespaces that a long write holds.
  [[nodiscard]] Index matched() const { return changes_.seen(); }

 private:
  struct Subscription {
    ConnId conn = 0;
    Subscriber* subscriber = nullptr;
    std::string user;
    std::span<const Watch> watched;
    size_t share = 0;  // the amount taken from shares_
  };

  WatchIndex index_;
  std::map<SubscriptionId, Subscription> subscriptions_;
  SubscriptionId last_id_ = 0;
  Shares shares_{limits::kWatchesMax};
  ChangeFollower changes_;
};

}  // namespace patronus
