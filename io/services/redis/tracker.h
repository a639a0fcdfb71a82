// Client-side caching (CLIENT TRACKING): notifies clients when keys that they cache change.
// core/state/redis/README.md has the design.
//
// A listener receives invalidations, either for a tracking client or as a proxy for clients of other nodes
// that redirect to a connection here. A group is the listeners that use the same 16 databases. Its backlog
// has the key changes that it hasn't processed yet. A turn is one iteration of the event loop.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/work.h"
#include "core/state/history/key_feed.h"
#include "core/state/unit_result.h"
#include "io/node/activity/gatherer.h"
#include "io/node/gateway/gateway.h"
#include "io/services/redis/connection.h"
#include "io/services/redis/tracked_keys.h"

namespace patronus::redis {

class Tracker {
 public:
  // Makes the server write a connection's output, or close it, later in this turn.
  using Touch = std::function<void(Connection& client)>;

  // Gateway and gatherer must outlive it.
  Tracker(Gateway& gateway, activity::Gatherer& gatherer, Touch touch)
      : gateway_(gateway), gatherer_(gatherer), touch_(std::move(touch)) {}
  Tracker(const Tracker&) = delete;
  Tracker& operator=(const Tracker&) = delete;

  // tracker.cpp: listeners. The tracker knows all connections, since any of them can become a redirect
  // target.
  void add(Connection& client) { clients_.emplace(client.session.id, &client); }
  void remove(Connection& client);
  // For RESET: the client tracks no more, and is no target for other nodes.
  void reset(Connection& client, Now now);
  [[nodiscard]] bool may_read_any(const Connection& client, Now now) { return readable(client, now).any(); }
  [[nodiscard]] bool has_space_for(const Connection& client, Words prefixes) const;
  // Enables tracking. The prefixes are added to those that the client already has.
  void turn_on(uint64_t client, const TrackingMode& mode, Words prefixes, Now now);
  void turn_off(uint64_t client, Now now);
  // Adds the tracking statistics for INFO. `first_namespace` is the namespace of database 0.
  void report(const std::string& first_namespace, activity::RedisReport& report) const;

  // invalidations.cpp
  // Call it right after the reply to a tracking client's task is in the output. It records the keys that the
  // task has read.
  void note_reply(Connection& client, const Task& task, const Footprint& footprint, Now now);
  // Call it when the client has subscribed to a channel, since it can then receive invalidations in RESP2.
  void note_subscriber(Connection& client);
  // True while the client's output must wait for the invalidations that its own writes have caused.
  [[nodiscard]] bool holds_back(const Connection& client) const;
  // Takes all changes of the feed, in order.
  void note_changes(std::span<const KeyFeed::Change> changes, Now now);
  // Call it in each turn, after the replies to the entries that were applied.
  void serve(Now now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] size_t bytes() const { return key_bytes_ + prefix_bytes_ + backlog_bytes_; }

  // redirects.cpp
  // True if this node has a client with this id that may receive the invalidations of `source`.
  [[nodiscard]] bool has_target(const Connection& source, uint64_t id, Now now);
  // Builds the query that asks the target's node to send it the invalidations of `source`. That node reports
  // the target's id.
  [[nodiscard]] activity::Query redirect_query(const Connection& source, const TrackingMode& mode,
                                               Words prefixes, Now now);
  // Answers another node's query about redirects.
  void answer(const activity::Query& query, activity::RedisReport& report, Now now);
  // Call it when a link to another node fails. That node may have had redirect targets, so they are checked
  // at once.
  void lost_link() { next_check_ = Instant{}; }

 private:
  using Databases = std::bitset<limits::kRedisDatabases>;
  using Keys = std::vector<std::string_view>;

  struct Change {
    uint64_t number = 0;  // KeyFeed::Change::number
    std::string name;     // TrackedKeys::name_of(); empty: all keys
    bool is_requested = false;
    Instant queued_at;
  };
  // The listeners that use the same 16 databases.
  struct Group {
    std::set<uint64_t> listeners;
    TrackedKeys keys;
    TrackedPrefixes prefixes;
    std::deque<Change> backlog;
    size_t backlog_bytes = 0;
    uint64_t last_served = 0;  // the latest change that has left the backlog
    bool is_queued = false;    // in due_
  };
  // A receiver of invalidations. When it is removed, its reads stay in Group::keys until a change or an
  // eviction finds them.
  struct Listener {
    Connection* client = nullptr;
    std::string group;
    Databases databases;  // that the client could read at the last check
    uint64_t since = 0;   // the latest change before it began
    std::set<std::string> prefixes = {};
    // For NOLOOP: the change numbers of the client's own writes. It maps each write's last change to the
    // change before its first.
    std::map<uint64_t, uint64_t> own_changes = {};
    uint64_t last_own_change = 0;
    bool is_proxy = false;
    std::set<uint64_t> sources = {};  // of a proxy: the clients that redirect to it; 0: too many to list

    [[nodiscard]] bool skips(const Change& change) const;
    [[nodiscard]] bool is_remote() const { return !is_proxy && client->session.tracking.mode.is_remote; }
  };
  // For one prefix: its listeners, and the changes that they get in one message.
  struct Batch {
    const TrackedPrefixes::Listeners* listeners = nullptr;
    std::vector<const Change*> changes;
  };

  // tracker.cpp
  [[nodiscard]] KeyFeed& feed() const { return gateway_.store().change_log().feed(); }
  [[nodiscard]] uint64_t add_listener(Connection& client, Now now);
  // Removes the listener, if there is one, and sets `number` to 0.
  void end_listener(uint64_t& number);
  void add_prefix(uint64_t listener, std::string_view prefix);
  void remove_prefixes(uint64_t listener);
  void retire_keys(Group& group);
  [[nodiscard]] Databases readable(const Connection& client, Now now);
  // Returns true if the client can still read its databases. Otherwise it disconnects the client.
  bool keeps_rights(Listener& listener, Now now);
  // Closes the listener's connection, and that of its redirect target on this node. The client then knows
  // that its cache is invalid.
  void disconnect(Listener& listener);
  void check_listeners(Now now);

  // invalidations.cpp
  void remember(uint64_t number, const KeyRead& read, uint64_t seen, Now now);
  // Replaces the backlog by one change of all keys.
  void collapse(Group& group);
  void serve_group(Group& group, Now now);
  // Returns false if the turn has ended before all readers were told.
  [[nodiscard]] bool notify_readers(Group& group, const Change& change, Now now);
  void notify_batch(Batch& batch, Now now);
  // Sends an invalidation. An empty list invalidates all keys.
  void invalidate(Listener& listener, const Keys& keys, Now now);
  void write(Connection& to, bool is_redirected, const Keys& keys);
  void free_retired();

  // redirects.cpp
  [[nodiscard]] Connection* find_target(uint64_t id, std::string_view application, std::string_view group,
                                        Databases databases, Now now);
  void add_source(const activity::Query& query, activity::RedisReport& report, Now now);
  void leave_remote_target(const Connection& source, Now now);
  void break_redirect(Connection& source);
  void poll_targets(Now now);
  void follow_targets(const std::vector<uint64_t>& listeners, const std::vector<uint64_t>& polled,
                      const activity::Gathered& all);

  Gateway& gateway_;
  activity::Gatherer& gatherer_;
  Touch touch_;
  std::unordered_map<uint64_t, Connection*> clients_;  // by id
  std::map<uint64_t, Listener> listeners_;
  uint64_t last_listener_ = 0;
  std::map<std::string, Group, std::less<>> groups_;  // by the namespace of database 0
  // Maps a namespace to each group that uses it, and to its database number there. For example, shop-1 is
  // database 1 of shop and database 0 of shop-1.
  std::multimap<std::string, std::pair<std::string, uint8_t>> databases_;
  std::deque<std::string> due_;              // groups with a backlog
  std::vector<TrackedKeys::Reads> retired_;  // none is empty
  // Memory use, summed over all groups.
  size_t key_bytes_ = 0;
  size_t prefix_bytes_ = 0;
  size_t backlog_bytes_ = 0;
  uint64_t last_taken_ = 0;  // number of the last change taken from the feed
  TurnBudget budget_{gateway_.meter()};
  size_t woken_ = 0;  // connections with new invalidations, whose socket work isn't counted yet
  // Caches the readable databases of each token. It is valid for the time and log index in `rights_at_`.
  std::map<std::string, Databases> rights_;
  std::pair<Instant, Index> rights_at_;
  Instant next_check_;
  std::set<std::string> polling_;  // applications with a poll of targets in flight
};

}  // namespace patronus::redis
