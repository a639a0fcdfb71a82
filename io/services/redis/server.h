// Serves Redis clients from the replicated state, through the driver's streams. Every node accepts every
// command.
//
// A client may send many commands at once. Those that follow each other and only read are a group, and so are
// those that write, and scripts. A group is one request to the core: one round for all reads, or one entry of
// the log. The next group begins when the last one is answered. So commands take effect in the order in which
// they were sent. Subscribers, blocked clients, monitors, client tracking and long replies have classes of
// their own.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/news.h"
#include "core/state/redis/run.h"
#include "core/state/redis/scans.h"
#include "core/state/unit_result.h"
#include "io/node/activity/activity.h"
#include "io/node/clients/connection_table.h"
#include "io/node/clients/turn.h"
#include "io/node/gateway/change_follower.h"
#include "io/node/gateway/gateway.h"
#include "io/node/metrics/metrics.h"
#include "io/node/ports.h"
#include "io/services/redis/channels.h"
#include "io/services/redis/clients.h"
#include "io/services/redis/connection.h"
#include "io/services/redis/counting.h"
#include "io/services/redis/holder.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/long_output.h"
#include "io/services/redis/memory_peaks.h"
#include "io/services/redis/monitor.h"
#include "io/services/redis/sentinel.h"
#include "io/services/redis/tracker.h"
#include "io/services/redis/waits.h"
#include "io/services/redis/watched_keys.h"

namespace patronus::redis {

struct Options {
  std::string version = {};
  bool reads_are_stale = false;   // answer reads from this node's state, without asking the leader
  Address address = {};           // at which clients reach this node
  Address sentinel_address = {};  // the same for its Sentinel port, if it has one
};

class Server final : public ClientServer, private Gateway::Codec {
 public:
  Server(Options options, Gateway& gateway, Ports& ports, ConnectionTable& table,
         activity::Activity& activity, Metrics& metrics);

  void accept(ConnId conn, const Remote& remote, Now now) override;
  void accept_at_sentinel_port(ConnId conn, const Remote& remote, Now now);
  void received(ConnId conn, std::string_view bytes, Now now) override;
  void end_of_input(ConnId conn, Now now) override;
  void written(ConnId conn, size_t bytes, Now now) override;
  void ended(ConnId conn) override;
  bool is_busy(ConnId conn) const override;
  void reconsider(ConnId conn) override { clients_.touch(clients_.at(conn)); }

  // Passes what an entry has published to this node's subscribers, as far as that fits into this turn.
  void announce(const std::vector<News>& all, Now now) { channels_.announce(all, now); }

  // The link to another node has ended.
  void lost_link() { tracker_.lost_link(); }

  // Writes out the replies since the last flush, and begins what clients have sent meanwhile.
  void flush(Now now);
  // Accepts no more connections, and closes each one once its commands are answered, so that clients connect
  // to other nodes.
  void close_listener();
  // After close_listener(): true if all connections are closed, and the cluster knows.
  bool may_end() const { return clients_.all().empty() && orphans_.empty() && holder_.is_quiet(); }

  // At which clients reach this node; empty if it serves none.
  std::string address() const { return options_.address.port == 0 ? "" : options_.address.text(); }
  std::string sentinel_address() const {
    return options_.sentinel_address.port == 0 ? "" : options_.sentinel_address.text();
  }
  void set_address(Address address) { options_.address = std::move(address); }
  // Unanswered requests to the core.
  size_t unanswered() const { return unanswered_; }
  // Of channels and the messages that wait to be passed on, and of what client tracking remembers.
  size_t queued_bytes() const { return channels_.bytes() + monitoring_.bytes(); }
  size_t tracking_bytes() const { return tracker_.bytes(); }
  Instant deadline() const;

 private:
  using Conn = Connection;

  // tasks.cpp: from words to tasks, and those that need no other node.
  // These two fill in an empty task.
  void understand(const Request& request, Conn& one, Task& task, Now now);
  void read_task(const Request& request, Conn& one, Task& task, Now now);
  std::optional<Task> next_task(Conn& one, Now now);
  void make_unit(Conn& one, Task& task);
  void complete_transaction(Conn& one, Task& task, Now now);
  // Unless it `may_wait`, a command about all nodes covers only this one.
  void answer_own(Conn& one, const NodeCommand& command, Words words, ReplyWriter out, bool may_wait,
                  Now now);
  // `caught_up`: this node knows all tokens that existed when the client sent the command.
  void run(ConnId conn, Conn& one, Task&& task, bool caught_up, Now now);
  // AUTH and HELLO. Returns false if this node must catch up first.
  [[nodiscard]] bool greet(Conn& one, const Task& task, bool caught_up, Now now);
  // Makes the connection the caller's. Returns the error, or an empty text.
  [[nodiscard]] std::string_view log_in(Conn& one, Identification&& who, Now now);
  // Its token has ended, or it has sent RESET.
  void log_out(Conn& one);
  // That of the session's caller.
  void join_application(Conn& one);
  // A known client's command will run in this database.
  void observe(Conn& one, const Task& task, Words words, int64_t database, Now now);

  // gathering.cpp
  // ServerView::ask_nodes.
  const activity::Gathered* ask_nodes(Conn& one, activity::Query&& query, bool may_wait, Now now);
  void finish_gathering(Conn& one, Now now);
  // activity::Activity::RedisPart.
  void report_part(const activity::Query& query, const NodeId& asker, const activity::Ledger* ledger,
                   activity::RedisReport& report, Now now);

  // cursors.cpp
  // Task::foreign_cursor.
  std::optional<uint64_t> foreign_cursor(const Conn& one, const Task& task) const;
  void begin_lookup(ConnId conn, Conn& one, Task&& task, Now now);
  void continue_lookup(Conn& one);
  void report_place(const activity::Query& query, activity::RedisReport& report) const;

  // server.cpp: groups.
  // Begins the client's next commands, as far as possible.
  void work(ConnId conn, Conn& one, Now now);
  // Goes on with connections that are held, as many as fit into this turn.
  void serve_held(Now now);
  void begin(ConnId conn, Conn& one, Task&& task, Now now);
  void begin_group(ConnId conn, Conn& one, Task&& first, Now now);
  void begin_reads(ConnId conn, bool may_be_stale, Now now);
  void begin_writes(ConnId conn, Conn& one, Now now);
  // The next entry of a staged task: a piece, or the one that runs it.
  [[nodiscard]] WriteOp next_staged(Conn& one, RedisOp&& commands);
  // A connection has one group at a time, so its number is the ticket.
  void answered(RequestId request, const Answer& answer, Now now) override;
  bool is_abandoned(RequestId request) const override { return clients_.find(request.value) == nullptr; }
  void finish(RequestId request, const Answer& answer, Now now);
  void finish_reads(ConnId conn, Conn& one, std::vector<Task>&& group, const ReadResult& read, Now now);
  void finish_writes(ConnId conn, Conn& one, std::vector<Task>&& group, const WriteResult& result, Now now);
  void finish_unit(ConnId conn, Conn& one, Task&& task, const UnitResult& result, const Cost& cost, Now now);
  void refuse_all(ConnId conn, Conn& one, const std::vector<Task>& group, std::string_view error);
  // Runs a blocked client's command again.
  void try_again(ConnId conn, bool overtakes, Now now);
  // This node has caught up. If the command would change something after all, it becomes a write.
  void finish_poll(ConnId conn, Conn& one, std::vector<Task>&& group, Now now);

  // watched_keys.cpp
  void watch(Conn& one, const Task& task);
  // Passes the changes in the KeyFeed to the watched keys and to client tracking.
  void take_key_changes(Now now);
  // This node has caught up. If a watched key has changed, the transaction becomes a read that is aborted.
  void check_watched(Task& task, Now now);

  // connections.cpp
  // Closes the connections that depend on what the cluster no longer holds for this node.
  void follow_holder(Now now);
  void recount(Conn& one);
  // True if a pop is under way, or not delivered yet.
  bool has_pops() const;
  // Pauses reading while the connection has enough input, or must wait for others with much of it.
  void pace_reading(ConnId conn, Conn& one, Now now);
  void flush_one(ConnId conn, Now now);

  Options options_;
  Gateway& gateway_;
  Ports& ports_;
  ConnectionTable& table_;
  activity::Activity& activity_;
  const Instant started_;
  ScanCursors cursors_;
  MemoryPeaks peaks_;
  WatchedKeys watched_keys_{gateway_};  // outlives the connections
  Clients clients_;
  CommandCounter counter_;
  size_t unanswered_ = 0;  // groups, also of clients that have left
  TurnBudget for_commands_{gateway_.meter()};
  RoundRobin<ConnId> held_;
  TurnBudget for_reads_{gateway_.meter()};
  PostponedReads postponed_;  // they count as unanswered
  bool is_draining_ = false;
  std::map<ConnId, Waiter> orphans_;  // whose client has left during a pop
  activity::Gathered own_part_;       // the last result of ask_nodes() that didn't wait

  Holder holder_{gateway_};
  Tracker tracker_{gateway_, activity_.gatherer(), [this](Conn& one) { clients_.touch(one); }};
  FailoverNotices failovers_{gateway_, clients_, options_.address};
  Channels channels_{{gateway_, table_, clients_, counter_, holder_, tracker_, failovers_, held_}};
  Waits waits_{gateway_, clients_, counter_, holder_, std::bind_front(&Server::try_again, this)};
  Monitoring monitoring_{gateway_, ports_, activity_.gatherer(), clients_, counter_};
  LongOutputs long_outputs_{{gateway_, ports_, table_, clients_, counter_, postponed_}};
};

}  // namespace patronus::redis
