// Pub/Sub for this node's clients. Messages are log entries, so every node has all of them in the same order,
// and passes them to its own subscribers. A subscription is confirmed to the client once the cluster has
// recorded it (holder.h). A turn is one iteration of the event loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/state/news.h"
#include "io/node/clients/turn.h"
#include "io/node/gateway/gateway.h"
#include "io/services/redis/clients.h"
#include "io/services/redis/counting.h"
#include "io/services/redis/holder.h"
#include "io/services/redis/sentinel.h"
#include "io/services/redis/tracker.h"

namespace patronus::redis {

class Channels {
 public:
  struct Parts {
    Gateway& gateway;
    ConnectionTable& table;
    Clients& clients;
    CommandCounter& counter;
    Holder& holder;
    Tracker& tracker;
    FailoverNotices& failovers;
    RoundRobin<ConnId>& resumed;  // gets the connections that have waited for messages
  };
  explicit Channels(const Parts& parts)
      : gateway_(parts.gateway),
        table_(parts.table),
        clients_(parts.clients),
        counter_(parts.counter),
        holder_(parts.holder),
        tracker_(parts.tracker),
        failovers_(parts.failovers),
        resumed_(parts.resumed) {}

  // Runs (P|S)SUBSCRIBE and (P|S)UNSUBSCRIBE. Returns an error message, or an empty string on success.
  [[nodiscard]] std::string change_subscriptions(ConnId conn, Connection& client, const Task& task, Now now);
  void end_subscriptions(ConnId conn, Connection& client, Now now);
  // Replies to the clients whose subscription changes the cluster has confirmed or refused.
  void follow_holder(Now now);
  // Call it when the cluster has dropped this node's subscriptions. Returns the affected connections.
  [[nodiscard]] std::set<ConnId> forget_all();

  void announce(const std::vector<News>& all, Now now);
  // Call it at the start of each turn. It delivers queued messages within the turn's budget.
  void serve_messages(Now now);
  // True if the client's next command must wait for the queued messages: its reply would overtake them, or it
  // could publish into a full queue.
  [[nodiscard]] bool is_behind_messages(const Connection& client, bool is_draining) const;
  void resume_after_messages(const Connection& client) {
    queue({.channel = {client.session.first_namespace, ChannelKind::kChannel, ""},
           .resumes = client.place.conn});
  }

  [[nodiscard]] bool has_subscribers() const { return !channels_.empty(); }
  [[nodiscard]] bool has_messages() const { return !messages_.empty(); }
  [[nodiscard]] size_t bytes() const { return channel_bytes_ + backlog_bytes_; }

 private:
  // The memory that one application's subscriptions use.
  struct Listening {
    size_t bytes = 0;
    size_t pattern_bytes = 0;
    size_t subscriber_bytes = 0;  // the sum of Connection::subscription_bytes
  };
  // What one application's subscribers were sent in this turn.
  struct Announced {
    size_t bytes = 0;
    uint64_t work = 0;
    bool has_dropped_all = false;
  };
  using Channel = std::tuple<std::string, ChannelKind, std::string>;  // application, kind, name
  struct Message {
    Channel channel;
    std::string text = {};
    std::string ns = {};  // that the receivers must be allowed to read
    uint64_t number = 0;
    ConnId resumes = 0;  // if not 0, this entry only tells that connection to resume

    [[nodiscard]] size_t bytes() const { return sizeof(Message) + std::get<2>(channel).size() + text.size(); }
  };

  // The error if these subscriptions would exceed a limit; otherwise empty.
  [[nodiscard]] std::string check_subscriptions(const Connection& client, ChannelKind kind,
                                                const std::vector<std::string>& names) const;
  void confirm_subscriptions(ConnId conn, Connection& client);
  // Returns the number of the update from Holder::note(), or 0 if nothing has changed.
  uint64_t set_subscribed(ConnId conn, const Channel& channel, bool is_subscribed, Now now);
  void deliver(const Message& message, Now now);
  // Disconnects the application's subscribers of this kind, or all of them if `kind` is nullopt.
  void drop_subscribers(const std::string& application, std::optional<ChannelKind> kind);
  void announce_key_event(const News& news, Now now);
  void pass_on(Message&& message, Now now);
  void queue(Message&& message);

  Gateway& gateway_;
  ConnectionTable& table_;
  Clients& clients_;
  CommandCounter& counter_;
  Holder& holder_;
  Tracker& tracker_;
  FailoverNotices& failovers_;
  RoundRobin<ConnId>& resumed_;
  // With each subscriber, the number of the last message before it subscribed.
  std::map<Channel, std::map<ConnId, uint64_t>> channels_;
  size_t channel_bytes_ = 0;  // the sum of Listening::bytes
  uint64_t last_message_ = 0;
  std::set<ConnId> subscribing_;
  std::map<std::string, Listening> listening_;
  std::map<std::string, Announced> announced_;
  TurnBudget for_messages_{gateway_.meter()};
  RoundRobin<Message> messages_;           // that wait for a later turn
  std::map<std::string, size_t> backlog_;  // their bytes, by application
  size_t backlog_bytes_ = 0;
};

}  // namespace patronus::redis
