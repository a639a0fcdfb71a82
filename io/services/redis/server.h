// Serves Redis clients from the replicated state, through the driver's streams. Every node accepts every
// command.
//
// A client may send many commands at once. Those that follow each other and only read are a group, and so are
// those that write, and scripts. A group is one request to the core: one round for all reads, or one entry of
// the log. The next group begins when the last one is answered. So commands take effect in the order in which
// they were sent.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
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
#include "io/services/redis/connection.h"
#include "io/services/redis/holder.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/memory_peaks.h"
#include "io/services/redis/sentinel.h"
#include "io/services/redis/tracker.h"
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
  void reconsider(ConnId conn) override { touch(conn, *conns_.at(conn)); }

  // Passes what an entry has published to this node's subscribers, as far as that fits into this turn.
  void announce(const std::vector<News>& all, Now now);

  // The link to another node has ended.
  void lost_link() { tracker_.lost_link(); }

  // Writes out the replies since the last flush, and begins what clients have sent meanwhile.
  void flush(Now now);
  // Accepts no more connections, and closes each one once its commands are answered, so that clients connect
  // to other nodes.
  void close_listener();
  // After close_listener(): true if all connections are closed, and the cluster knows.
  bool may_end() const { return conns_.empty() && orphans_.empty() && holder_.is_quiet(); }

  // At which clients reach this node; empty if it serves none.
  std::string address() const { return options_.address.port == 0 ? "" : options_.address.text(); }
  std::string sentinel_address() const {
    return options_.sentinel_address.port == 0 ? "" : options_.sentinel_address.text();
  }
  void set_address(Address address) { options_.address = std::move(address); }
  // Unanswered requests to the core.
  size_t unanswered() const { return unanswered_; }
  // Of channels and the messages that wait to be passed on, and of what client tracking remembers.
  size_t queued_bytes() const { return channel_bytes_ + backlog_bytes_ + tapped_bytes_; }
  size_t tracking_bytes() const { return tracker_.bytes(); }
  Instant deadline() const;

 private:
  using Conn = Connection;
  using KeyName = std::pair<std::string, std::string>;  // namespace and key
  // An element waits for a client of another node.
  struct Stall {
    Instant until;
    Waiter first;
  };
  // Those of one group of a stream.
  struct Consumers {
    std::map<uint64_t, ConnId> blocked;  // in the order of arrival
    std::optional<Stall> stall;
  };
  struct Interest {
    std::map<uint64_t, ConnId> blocked;  // in the order of arrival
    std::map<std::string, Consumers> groups;

    [[nodiscard]] bool empty() const { return blocked.empty() && groups.empty(); }
  };
  // Of one application's subscribers.
  struct Listening {
    size_t bytes = 0;
    size_t pattern_bytes = 0;
    size_t subscriber_bytes = 0;  // the sum of Connection::subscription_bytes
  };
  // What they have got since the last flush.
  struct Announced {
    size_t bytes = 0;
    uint64_t work = 0;
    bool has_dropped_all = false;
  };
  struct Failovers {
    std::set<ConnId> listeners;
    std::map<NodeId, Address> heard;  // at the last look
    std::map<NodeId, Address> heard_before;
    std::optional<Master> master;  // that the Sentinel port has named at the last look
    Instant next_look;
  };
  using Channel = std::tuple<std::string, ChannelKind, std::string>;  // application, kind, name
  struct Message {
    Channel channel;
    std::string text = {};
    std::string ns = {};  // that the receivers must be allowed to read
    uint64_t number = 0;
    ConnId resumes = 0;  // instead of a message: this connection goes on

    [[nodiscard]] size_t bytes() const { return sizeof(Message) + std::get<2>(channel).size() + text.size(); }
  };
  // Those of one application.
  struct Monitors {
    std::map<ConnId, uint64_t> all;  // and the number of the first poll that began after each
    uint64_t polls = 0;
    bool is_polling = false;
  };
  // An application's commands since a node with monitors has last asked for them.
  struct Tap {
    std::vector<activity::MonitorLine> lines = {};
    size_t bytes = 0;
    bool has_lost_lines = false;
    Instant until = {};
  };

  // tasks.cpp: from words to tasks, and those that need no other node.
  // These two fill in an empty task.
  void understand(const Request& request, Conn& one, Task& task, Now now);
  void read_task(const Request& request, Conn& one, Task& task, Now now);
  std::optional<Task> next_task(Conn& one, Now now);
  void make_unit(Conn& one, Task& task);
  void complete_transaction(Conn& one, Task& task, Now now);
  Context context_of(const Conn& one, Now now) const;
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

  // counting.cpp
  // That of the session's caller.
  void join_application(Conn& one);
  // A known client's command will run in this database.
  void observe(Conn& one, const Task& task, Words words, int64_t database, Now now);
  // Counts the command. Its reply begins at this position of the output, and is removed if the client wants
  // none.
  void count(Conn& one, const Task& task, size_t reply_at, const Cost& cost = {});
  void note_slow(const Conn& one, const Task& task, const activity::Served& served);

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

  // monitor.cpp
  void begin_monitor(ConnId conn, Conn& one, const Task& task);
  void end_monitor(ConnId conn, Conn& one);
  bool has_monitoring() const { return !monitors_.empty() || !taps_.empty(); }
  void serve_monitors(Now now);
  void show_lines(const Monitors& monitors, const activity::Gathered& all, Now now);
  void tap(const Conn& one, const Task& task, Words words, int64_t database, Now now);
  void drain_tap(const std::string& application, const NodeId& asker, activity::RedisReport& report, Now now);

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
  bool is_abandoned(RequestId request) const override { return !conns_.contains(request.value); }
  void finish(RequestId request, const Answer& answer, Now now);
  void finish_reads(ConnId conn, Conn& one, std::vector<Task>&& group, const ReadResult& read, Now now);
  void finish_writes(ConnId conn, Conn& one, std::vector<Task>&& group, const WriteResult& result, Now now);
  void finish_unit(ConnId conn, Conn& one, Task&& task, const UnitResult& result, const Cost& cost, Now now);
  void refuse_all(ConnId conn, Conn& one, const std::vector<Task>& group, std::string_view error);

  // long_output.cpp
  // To the connection's long output, which this may begin.
  void add_piece(Conn& one, std::string&& bytes);
  void begin_long_reply(Conn& one, Task&& task, Ran&& ran, Now now);
  // Lets the reads go on that wait for this connection's long reply.
  void end_long_reply(Conn& one);
  // Queues it for serve_long_outputs(), if there is something to do.
  void queue_long_output(ConnId conn, Conn& one);
  void serve_long_outputs(Now now);
  void write_reply_step(Conn& one, Now now);
  void send_piece(ConnId conn, Conn& one);

  // waits.cpp: WATCH, and blocking commands.
  void watch(Conn& one, const Task& task);
  // Passes the changes in the KeyFeed to the watched keys and to client tracking.
  void take_key_changes(Now now);
  // This node has caught up. If a watched key has changed, the transaction becomes a read that is aborted.
  void check_watched(Task& task, Now now);
  void block(ConnId conn, Conn& one, Task&& task, const UnitResult& result, Now now);
  void unblock(ConnId conn, Conn& one);
  // Its time is over.
  void give_up(ConnId conn, Conn& one);
  // Finds those that the entries since the last call concern.
  void follow_changes();
  void wake_blocked(Now now);
  void offer(const KeyName& name, Now now);
  void try_again(ConnId conn, bool overtakes, Now now);

  // consumers.cpp
  // True if the client's group is a consumer's command that would change nothing in this node's state.
  bool is_idle_poll(const Conn& one, Now now) const;
  // This node has caught up. If the command would change something after all, it becomes a write.
  void finish_poll(ConnId conn, Conn& one, std::vector<Task>&& group, Now now);
  void enlist_consumer(ConnId conn, Conn& one);
  void choose_consumers(const KeyName& name, const std::string& group, Consumers& waiting, size_t entries,
                        std::vector<std::pair<ConnId, bool>>& chosen, Now now);
  void offer_to_consumers(const KeyName& name, Now now);

  // channels.cpp
  void change_subscriptions(ConnId conn, Conn& one, Task&& task, Now now);
  // Why the client can't have these subscriptions too; empty if it can.
  std::string subscription_obstacle(const Conn& one, ChannelKind kind,
                                    const std::vector<std::string>& names) const;
  void confirm_subscriptions(ConnId conn, Conn& one);
  // Returns the number of the note.
  uint64_t set_subscribed(ConnId conn, const Channel& channel, bool is_subscribed, Now now);
  void end_subscriptions(ConnId conn, Conn& one, Now now);
  void deliver(const Message& message, Now now);
  // Those of this kind, or all.
  void drop_subscribers(const std::string& application, std::optional<ChannelKind> kind);
  void announce_key_event(const News& news, Now now);
  void pass_on(Message&& message, Now now);
  void serve_messages(Now now);
  void queue(Message&& message);
  // True if its next command must come after the messages that wait: it would overtake them, or add to too
  // many.
  bool is_behind_messages(const Conn& one) const;
  void follow_holder(Now now);

  // sentinel.cpp
  void announce_failover(Now now);
  // To the listeners at the Sentinel port, or to those at the Redis port.
  void announce_switch(bool at_sentinel_port, const Address& from, const Address& to);

  // connections.cpp
  void touch(ConnId conn, Conn& one);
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
  Metrics& metrics_;
  const Instant started_;
  Now now_;  // of the call that is being served
  // Places in Metrics::redis_commands, by the address of a command's name, which is found much faster.
  std::unordered_map<const char*, std::array<uint64_t*, 2>> command_counts_;
  ScanCursors cursors_;
  MemoryPeaks peaks_;
  WatchedKeys watched_keys_{gateway_};  // outlives the connections
  std::unordered_map<ConnId, std::unique_ptr<Conn>> conns_;
  size_t channel_bytes_ = 0;  // the sum of Listening::bytes
  size_t unanswered_ = 0;     // groups, also of clients that have left
  std::vector<ConnId> touched_;
  TurnBudget for_commands_{gateway_.meter()};
  RoundRobin<ConnId> held_;
  TurnBudget for_reads_{gateway_.meter()};
  PostponedReads postponed_;  // they count as unanswered
  TurnBudget for_long_outputs_{gateway_.meter()};
  RoundRobin<ConnId> long_outputs_;
  // The applications that have a long reply under way, and their reads that wait to begin one. They count as
  // unanswered. One at a time, since each keeps an old copy of its value.
  std::map<std::string, std::vector<PostponedReads::Read>, std::less<>> long_replies_;
  bool is_draining_ = false;

  Failovers failovers_;
  Holder holder_;
  uint64_t last_ticket_ = 0;
  std::map<KeyName, Interest> interests_;
  ChangeFollower followed_;
  std::set<KeyName> to_offer_;  // to those that are blocked
  std::map<KeyName, Stall> stalls_;
  std::set<std::pair<Instant, ConnId>> blocked_;            // by the end of their time
  std::map<ConnId, Waiter> orphans_;                        // whose client has left during a pop
  std::map<Channel, std::map<ConnId, uint64_t>> channels_;  // and the last message before each has subscribed
  uint64_t last_message_ = 0;
  std::set<ConnId> subscribing_;
  std::map<std::string, Listening> listening_;
  std::map<std::string, Announced> announced_;
  TurnBudget for_messages_{gateway_.meter()};
  RoundRobin<Message> messages_;           // that wait for a later turn
  std::map<std::string, size_t> backlog_;  // their bytes, by application
  size_t backlog_bytes_ = 0;

  activity::Gathered own_part_;                        // the last result of ask_nodes() that didn't wait
  std::map<std::string, Monitors> monitors_;           // by application
  std::map<std::string, std::map<NodeId, Tap>> taps_;  // by application, and by the node that asks
  size_t tapped_bytes_ = 0;
  Instant next_monitor_look_;

  Tracker tracker_{gateway_, activity_.gatherer(), [this](Conn& one) { touch(one.place.conn, one); }};
};

}  // namespace patronus::redis
