// The state of one Redis client connection. A task is a parsed command. A group is a run of pipelined tasks
// that go to the core as one request. A turn is one iteration of the event loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/work.h"
#include "core/state/long_writes/staged_requests.h"
#include "core/state/redis/call.h"
#include "core/state/redis/scans.h"
#include "io/node/activity/ledger.h"
#include "io/node/clients/connection_table.h"
#include "io/node/gateway/gateway.h"
#include "io/protocols/resp/request_reader.h"
#include "io/services/redis/key_listing.h"
#include "io/services/redis/session.h"
#include "io/services/redis/task.h"
#include "io/services/redis/transaction.h"

namespace patronus::redis {

// A blocking command that has found nothing.
struct Blocked {
  Task task;
  std::vector<std::string> keys;
  ValueType type = ValueType::kList;  // the type of key that it waits for
  Instant until;
  std::string reply;  // the reply to send when `until` has passed
  uint64_t ticket = 0;
  std::optional<std::string> group = {};  // of XREADGROUP
  size_t count = 0;                       // the COUNT option of XREADGROUP
};

// A change of subscriptions that the cluster has yet to confirm.
struct Subscribing {
  const CommandInfo* info = nullptr;
  std::vector<std::string> names;
  uint64_t first_note = 0;  // the range of update numbers from Holder::note()
  uint64_t last_note = 0;
};

// KEYS, which may take several turns.
struct Listing {
  KeyListing keys;
  Task task;
  Work work = 0;
};

// A SCAN with a cursor from another node, whose position this node must find first.
struct CursorLookup {
  CursorSearch search;
  Task task;
  bool awaits_nodes = false;
};

// A command that waits for the reports of all nodes.
struct Gathering {
  Task task = {};
  std::shared_ptr<const activity::Gathered> result = nullptr;
};

// The resources that a command has used, not counting parsing.
struct Cost {
  Work work = 0;
  uint32_t hits = 0;
  uint32_t misses = 0;
  size_t sent_bytes = 0;  // of a long reply, already moved out of Connection::output
};

// The work limit for one step of a long reply, which writes about 256 KiB.
[[nodiscard]] inline Work reply_step_work() { return 1 + TurnBudget::of_turn() / 8; }

// A reply that is written in steps.
struct LongReply {
  ReplyStep next_step;
  Task task;
  Cost cost;
  std::string application;
};

// Output that takes several turns to send. Whatever is added to Connection::output meanwhile follows it.
struct LongOutput {
  std::deque<std::string> pieces = {};
  size_t sent_of_first = 0;
  size_t bytes = 0;                     // not yet passed to the socket
  std::optional<LongReply> reply = {};  // set while a reply still produces chunks
  bool is_queued = false;
};

struct Connection {
  Connection(ConnectionTable::Place& own_place, const RequestLimits& limits, Address from, Instant now)
      : place(own_place),
        reader(limits),
        client(activity::Protocol::kRedis, own_place.conn, std::move(from), now) {
    client.name = &session.name;
    client.library = &session.library;
  }

  void unwatch() {
    watched = std::vector<Watched>();
    watched_bytes = 0;
    watch_set.reset();
  }

  // True if a command is in progress, so the next command must wait.
  [[nodiscard]] bool is_occupied() const {
    return is_busy || blocked || subscribing || listing || lookup || gathering || long_output;
  }
  [[nodiscard]] bool searches_cursor() const { return lookup && !lookup->awaits_nodes; }
  [[nodiscard]] bool has_gathered() const { return gathering && gathering->result; }
  [[nodiscard]] bool has_commands() const { return !tasks.empty() || reader.buffered_bytes() > 0; }
  [[nodiscard]] std::string_view no_leader() const { return was_served ? kNoLeader : kLoading; }
  // True if the client can receive published messages. Other clients get only Sentinel events, and the
  // cluster doesn't record their subscriptions.
  [[nodiscard]] bool gets_messages() const { return session.is_known() && !is_at_sentinel_port; }
  // In RESP2, messages look like replies, so a subscriber can send only a few commands.
  [[nodiscard]] bool is_resp2_subscriber() const { return session.protocol == 2 && !subscriptions.empty(); }
  [[nodiscard]] ReplyWriter out() { return {output, session.protocol}; }
  // Writes a Pub/Sub message. `kind` and `name` are those of the subscription that matches the channel.
  void push_message(ChannelKind kind, std::string_view name, std::string_view channel,
                    std::string_view text) {
    ReplyWriter writer = out();
    writer.push(kind == ChannelKind::kPattern ? 4 : 3);
    writer.text(kind == ChannelKind::kPattern ? "pmessage"
                : kind == ChannelKind::kShard ? "smessage"
                                              : "message");
    if (kind == ChannelKind::kPattern) writer.text(name);
    writer.text(channel);
    writer.text(text);
  }

  // Its entry in the table, whose `output` counts `long_output` and unsent socket data.
  ConnectionTable::Place& place;
  RequestReader reader;
  Session session;
  activity::Client client;  // it has a ledger while the session is known
  // The time and the applied log index at which the client's token was last found valid. One check covers a
  // whole pipeline.
  std::optional<std::pair<Instant, Index>> confirmed;
  bool is_at_sentinel_port = false;
  bool needs_no_password = false;
  bool was_served = false;  // the cluster has answered one of its commands
  std::string output;
  std::unique_ptr<LongOutput> long_output;
  Transaction transaction;
  std::deque<Task> tasks;                    // parsed, but not started
  std::vector<Task> group;                   // the tasks of the request that is in flight
  std::unique_ptr<UnitPieces> pieces;        // chunks of a staged task, while they are sent
  size_t last_group_size = 0;                // to reserve capacity for the next group
  Instant repeats_since = Instant::never();  // since when the group is retried without progress
  int short_entries = 0;                     // consecutive log entries that didn't finish the group
  Delays delays;                             // of the latest group
  Work uncharged = 0;                        // work of answered commands, for the next Gateway::charge()

  std::vector<Watched> watched;
  size_t watched_bytes = 0;
  std::shared_ptr<WatchSet> watch_set;  // has the keys of `watched`
  std::optional<Blocked> blocked;
  std::vector<Waiter> undelivered;  // blocking pops whose replies are not sent yet
  std::set<std::pair<ChannelKind, std::string>> subscriptions;  // those that were confirmed to the client
  size_t shard_channels = 0;      // how many of `subscriptions` are shard channels
  size_t subscription_bytes = 0;  // including unconfirmed subscriptions
  std::optional<Subscribing> subscribing;
  bool has_published = false;
  bool has_waited = false;  // the messages queued before its next command are delivered
  bool is_overrun = false;  // it has missed a message, since it reads too slowly
  std::unique_ptr<Listing> listing;
  std::unique_ptr<CursorLookup> lookup;
  std::unique_ptr<Gathering> gathering;
  bool is_monitor = false;

  // Clients repeat a whole pipeline if one command is refused with such an error. So everything that was
  // sent with it is refused too, or it would be done twice. Empty: nothing is refused.
  std::string_view refusal;
  bool is_busy = false;  // `group` is in flight
  bool is_held = false;  // its next command waits for a later turn
  bool is_paused = false;
  bool is_touched = false;
  bool input_ended = false;
  bool is_killed = false;  // it is closed without the rest of its output
  bool closes = false;     // close the connection once the output is written
};

// The context for running the client's commands locally on this node.
[[nodiscard]] inline Context context_of(const Gateway& gateway, const Connection& client, Now now) {
  const Session& session = client.session;
  return {.application = session.first_namespace,
          .who = gateway.store().principal(session.caller.user, true).value_or(Principal{}),
          .protocol = session.protocol,
          .now = gateway.cluster_stamp(now),
          .seed = static_cast<uint64_t>(now.mono.ns) + session.id,
          .database = session.database,
          .version = gateway.store().version()};
}

}  // namespace patronus::redis
