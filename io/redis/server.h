// Serves Redis clients from the replicated state, through the driver's streams. Every node accepts every
// command.
//
// A client may send many commands at once. Those that follow each other and only read are a group, and so are
// those that write. A group is one request to the core: one round for all reads, or one entry of the log for
// all writes. The next group begins when the last one is answered. So commands take effect in the order in
// which they were sent.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "io/auth/remote.h"
#include "io/clients/client_room.h"
#include "io/clients/turn.h"
#include "io/gateway/gateway.h"
#include "io/metrics/metrics.h"
#include "io/ports.h"
#include "io/redis/limits.h"
#include "io/redis/protocol/request_reader.h"
#include "io/redis/reads.h"
#include "io/redis/session.h"
#include "io/redis/task.h"
#include "io/redis/transaction.h"

namespace patronus::redis {

struct Options {
  std::string version = {};
  bool reads_are_stale = false;  // answer reads from this node's state, without asking the leader
  // For all clients together.
  size_t connections = limits::kRedisConnectionsMax;
  size_t input_bytes = limits::kRedisInputBytesMax;
  size_t unwritten_bytes = limits::kRedisUnwrittenBytesMax;
};

class Server final : private Gateway::Codec {
 public:
  Server(Options options, Gateway& gateway, Ports& ports, Metrics& metrics);

  // For the clients that connect from then on.
  void trust(const auth::TrustedProxies& proxies) { proxies_ = proxies; }
  // A client connected. If there is no room, another client is disconnected.
  void accept(ConnId conn, const Remote& remote);
  bool owns(ConnId conn) const { return conns_.contains(conn); }
  void received(ConnId conn, std::string_view bytes, Now now);
  void end_of_input(ConnId conn);
  void ended(ConnId conn);
  void written(ConnId conn, size_t bytes);

  // Writes out the replies since the last flush, and begins what clients have sent meanwhile.
  void flush(Now now);
  // Accepts no more connections, and closes each one once its commands are answered, so that clients connect
  // to other nodes.
  void close_listener();
  // After close_listener(): true if all connections are closed.
  bool may_end() const { return conns_.empty(); }

  // Unanswered requests to the core; and bytes of commands and of unread replies.
  size_t unanswered() const { return unanswered_; }
  size_t held_bytes() const { return buffered_ + unwritten_; }
  Instant deadline() const { return touched_.empty() && postponed_.empty() ? Instant::never() : Instant{}; }
  // Why clients were disconnected within the last limits::kShortageShown; empty if none were.
  std::string shortage(Now now) const;

 private:
  struct Conn {
    explicit Conn(const RequestLimits& limits) : reader(limits) {}
    RequestReader reader;
    Session session;
    std::string output;
    Transaction transaction;
    std::deque<Task> tasks;   // understood, but not begun
    std::vector<Task> group;  // the core works on them
    // Clients repeat a whole pipeline if one command is refused with such an error. So everything that was
    // sent with it is refused too, or it would be done twice. Empty: nothing is refused.
    std::string_view refusal;
    bool is_busy = false;  // there is a group
    bool is_paused = false;
    bool is_touched = false;
    bool input_ended = false;
    bool closes = false;   // once the output is written
    size_t buffered = 0;   // bytes of its commands, when last counted
    size_t unwritten = 0;  // bytes given to the port that are not sent yet
  };

  StoredAgain stored_again(const Edit& edit, const std::string& ns) const;
  Task understand(Request&& request, Session& session, Now now) const;
  std::optional<Task> next_task(Conn& one, Now now) const;
  // Begins the client's next commands, as far as possible.
  void work(ConnId conn, Conn& one, Now now);
  void begin_group(ConnId conn, Conn& one, Task&& first, Now now);
  void begin_reads(ConnId conn, bool may_be_stale, Now now);
  void begin_writes(ConnId conn, Conn& one, Now now);
  // A connection has one group at a time, so its number is the ticket.
  void answered(RequestId request, const Answer& answer, Now now) override;
  void finish(RequestId request, const Answer& answer, Now now);
  void finish_reads(ConnId conn, Conn& one, std::vector<Task>&& group, const ReadResult& read, Now now);
  void finish_writes(Conn& one, const std::vector<Task>& group, const WriteResult& result);
  // `caught_up`: this node knows all tokens that existed when the client sent the command.
  void run(ConnId conn, Conn& one, Task&& task, bool caught_up, Now now);
  // AUTH and HELLO. Returns false if this node must catch up first.
  [[nodiscard]] bool greet(Conn& one, const Task& task, bool caught_up, Now now);
  void refuse_all(Conn& one, const std::vector<Task>& group, std::string_view error);
  // Answers a transaction that only reads.
  void answer_reads(const std::vector<Task>& parts, const ReadView& view, Conn& one) const;
  // Counts the command. Its reply begins at this position of the output.
  void count(const Conn& one, const CommandInfo* info, size_t reply_at);

  void touch(ConnId conn, Conn& one);
  void recount(Conn& one);
  void flush_one(ConnId conn, Now now);
  void admit_another(Now now);
  void free_memory(size_t Conn::* held, size_t total, std::string_view what, Now now);
  void disconnect(ConnId conn, std::string_view why, Now now);

  const Options options_;
  auth::TrustedProxies proxies_;
  Gateway& gateway_;
  Ports& ports_;
  Metrics& metrics_;
  ScanCursors cursors_;
  std::unordered_map<ConnId, std::unique_ptr<Conn>> conns_;
  ClientRoom room_;        // all of conns_
  size_t unanswered_ = 0;  // groups, also of clients that have left
  std::vector<ConnId> touched_;
  TurnBudget for_reads_;
  PostponedReads postponed_;  // they count as unanswered
  size_t buffered_ = 0;       // of all connections
  size_t unwritten_ = 0;
  bool is_draining_ = false;
  std::string shortage_;
  Instant shortage_at_;
};

}  // namespace patronus::redis
