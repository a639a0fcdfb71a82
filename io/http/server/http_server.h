// The HTTP server: reads requests from the driver's streams, calls the operations of io/api, and gives them
// what they need of the gateway, of other threads and of disks. It does the same for the calls of gRPC
// clients.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "io/api/access.h"
#include "io/api/call.h"
#include "io/api/conditions.h"
#include "io/api/operations.h"
#include "io/api/services.h"
#include "io/base/shares.h"
#include "io/clients/client_room.h"
#include "io/clients/turn.h"
#include "io/gateway/gateway.h"
#include "io/http/connection.h"
#include "io/http/server/relays.h"
#include "io/http/server/rpc_call.h"
#include "io/limits.h"
#include "io/ports.h"
#include "io/streams/streams.h"

namespace patronus {

// Limits for all clients together.
struct ClientLimits {
  size_t connections = limits::kHttpConnectionsMax;
  size_t input_bytes = limits::kHttpInputBytesMax;          // requests that are still incomplete
  size_t unwritten_bytes = limits::kHttpUnwrittenBytesMax;  // responses that clients have not read yet
  size_t write_bytes = limits::kPendingWriteBytesMax;       // writes that are under way
};

class HttpServer final : private Gateway::Codec {
 public:
  class Listener : public api::NodeControl {
   public:
    // Returns false if too many passwords are waiting; otherwise password_done() brings the result.
    [[nodiscard]] virtual bool hash_password(auth::PasswordJob&& job) = 0;
    // snapshot_answered() brings the result of both. They return false if the caller must try again later.
    [[nodiscard]] virtual bool make_snapshot(uint64_t ticket) = 0;
    [[nodiscard]] virtual bool query_snapshots(SnapshotQuery&& query) = 0;
    // PeerLinks::relay().
    [[nodiscard]] virtual bool relay(const NodeId&, std::string_view) { return false; }
  };

  // `services` must outlive the server.
  HttpServer(const ClientLimits& clients, api::Services& services, Listener& listener);

  // A client connected. If there is no room, another client is disconnected.
  void accept(ConnId conn, const Remote& remote, Now now);
  bool owns(ConnId conn) const { return conns_.contains(conn); }
  void received(ConnId conn, std::string_view bytes, Now now);
  void end_of_input(ConnId conn, Now now);
  void ended(ConnId conn);
  void written(ConnId conn, size_t bytes, Now now);

  // Returns a number that stands for the call's connection. The call must live until remove_call().
  [[nodiscard]] ConnId add_call(RpcCall& call);
  void remove_call(ConnId call);
  // RpcCall::answer() follows, perhaps at once.
  void ask(ConnId call, http::Request&& request, Now now) {
    begin(call, 0, std::move(request), now.mono, false, now);
  }
  // The call's client has sent or read something.
  void call_received(ConnId call) { streams_.wake(call); }
  void call_written(ConnId call) { streams_.written(call); }

  // The result of hash_password().
  void password_done(auth::PasswordDone&& done, Now now);
  // The result of make_snapshot() or query_snapshots().
  void snapshot_answered(SnapshotAnswer&& answered, Now now);

  // The result of Ports::fetch().
  void fetched(const WebAnswer& answered, Now now);
  // The result of Ports::query_history().
  void history_answered(const history::Answer& answered, Now now);

  // A member's request about this node, or its response to one of this node's.
  void relayed(const NodeId& from, std::string_view bytes, Now now);
  // The link to that node has ended.
  void lost_link(const NodeId& node, Now now);

  // Why clients were disconnected within the last limits::kShortageShown; empty if none were.
  std::string shortage(Now now) const;

  // Writes out the answers since the last flush.
  void flush(Now now);
  // Checks the timeouts of the connections, every kHttpScanInterval.
  void wake(Now now);
  // From now on every answer closes its connection, so that clients go to other nodes.
  void set_draining(bool draining) { draining_ = draining; }
  // Accepts no more connections and no more requests; pending ones are answered. A new connection may already
  // have sent its first request, so it is given kDrainFirstRequest from when it was accepted. Call this again
  // until may_end().
  void close_listener(Now now);
  // After close_listener(): true if no request is pending and no connection is that new.
  bool may_end() const;
  // Unanswered requests; and the bytes of unread responses, waiting requests and incomplete requests.
  size_t unanswered() const { return waiting_.size() + pauses_.all.size(); }
  size_t held_bytes() const { return unwritten_ + replay_bytes_ + buffered_; }
  // True if requests wait for nothing but the next flush().
  bool needs_turn() const { return !touched_.empty() || !held_.empty() || !postponed_.empty(); }
  Instant deadline() const {
    if (needs_turn()) return Instant{};
    return std::min({services_.restore.deadline(), streams_.deadline(), relays_.deadline(),
                     services_.events.deadline(), services_.measurements.deadline(),
                     conns_.empty() ? Instant::never() : next_scan_,
                     pauses_.all.empty() ? Instant::never() : pauses_.next});
  }

 private:
  // A request that is not answered yet.
  struct Waiting {
    ConnId conn = {};
    http::StreamId stream = {};
    api::Target target = {};
    http::Method method = http::Method::kGet;
    std::string request_id = {};
    Instant began = {};
    std::unique_ptr<api::Validators> validators = nullptr;  // for reads: what the client already has
    std::unique_ptr<http::Request> replay = nullptr;        // repeated when this node has applied enough
    bool caught_up = false;    // the replayed request may rely on this node's state being recent
    bool only_reads = false;   // nothing was begun that must be completed
    bool reads_state = false;  // as in PostponedReads::Read
    std::string user = {};     // whose share of what is scarce the request takes
    // Who reads which namespace. The state that answers may be later than the one that has admitted them.
    std::optional<std::pair<Caller, std::string>> reader = {};
    size_t body_bytes = 0;
    bool has_written = false;  // before its latest write
    Instant write_began = Instant::never();
    // What follows, once the result is there.
    std::variant<std::monostate, std::function<api::Step(const WriteResult&, Now)>,
                 std::function<api::Step(const ReadResult&, Now)>,
                 std::function<api::Step(const TransferResult&, Now)>,
                 std::function<api::Step(auth::PasswordDone&&, Now)>,
                 std::function<api::Step(SnapshotAnswer&&, Now)>,
                 std::function<api::Step(const history::Answer&, Now)>,
                 std::function<api::Step(const WebAnswer&, Now)>>
        then = {};
  };
  struct Conn {
    Conn(const http::Limits& limits, Remote from, Now now)
        : http(limits, now.mono, now.wall), remote(std::move(from)), began(now.mono) {}
    http::Connection http;
    Remote remote;
    Instant began;
    bool asked = false;  // has sent a request
    bool paused = false;
    bool touched = false;      // is in touched_
    bool is_held = false;      // is in held_
    bool draining = false;     // accepts no more requests
    bool handling = false;     // a request is not answered yet
    bool input_ended = false;  // the client sends no more
    bool is_proxys = false;    // comes from a trusted proxy
    bool lent = false;         // belongs to a proxy, but counts for the client whose request it is sending
    size_t buffered = 0;       // bytes held by the connection, when last counted
    size_t unwritten = 0;      // bytes given to the port that are not sent yet
    uint64_t request = 0;      // the last one that the core was asked for
  };

  struct Called {
    RpcCall* call = nullptr;
    uint64_t request = 0;  // as in Conn
  };

  // room.cpp
  // Returns the maximum size of the request's body, or an answer that refuses the request before the body
  // arrives.
  std::variant<size_t, http::Response> judge_body(ConnId conn, const http::Request& head);
  std::optional<http::Response> refuse_before_body(const Conn& one, const api::Target& target,
                                                   const http::Request& head, const api::Origin& origin,
                                                   Now now);
  void count_for_client(ConnId conn, const http::Request& head);
  void count_for_proxy(ConnId conn, Conn& one);
  void note_balancer_certificate(const std::string& balancer, const http::Request& head, Now now);
  void admit_another(Now now);
  void free_memory(size_t Conn::* held, size_t total, std::string_view what, Now now);
  void disconnect(ConnId conn);
  void cancel(uint64_t request);

  // requests.cpp
  void handle(ConnId conn, http::StreamId stream, http::Request&& request, Now now);
  void begin(ConnId conn, http::StreamId stream, http::Request&& request, Instant began, bool caught_up,
             Now now);
  api::Who identify(const api::Operation& operation, const api::Call& call, Now now, bool stale_will_do);
  // Checks that the caller may make the request. Returns false if it is answered, or waits until this node
  // can tell.
  bool admit(Waiting& waiting, api::Call& call, Now now);
  void wait_to_catch_up(RequestId id, Waiting&& waiting, http::Request&& request, ClientRead&& read, Now now,
                        std::optional<Duration> patience = std::nullopt);
  std::optional<api::Step> redirect(const api::Operation& operation, const http::Request& request) const;
  void answer(const Waiting& waiting, http::Response&& response, Now now);
  void answer(const Waiting& waiting, const api::Problem& problem, Now now);
  // Logs that this node or the cluster could not serve a request.
  void tell_failure(const Waiting& waiting, const http::Response& response, Now now);
  void count_request(std::string_view path, http::Method method, int status, Duration took);
  std::string request_id_of(const http::Request& request);
  // Adds the headers that every answer has.
  void sign(http::Response& response, const std::string& request_id) const;
  http::Response refuse(const http::Refusal& refusal);
  api::Origin origin_of(const Waiting& waiting) const { return {waiting.request_id, listener_.leader_id()}; }

  // steps.cpp
  // Does what a handler has returned.
  void take_step(RequestId id, Waiting&& waiting, api::Step&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, http::Response&& response, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Problem&& problem, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Write&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Read&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::ChangeLeader&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::HashPassword&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Fetch&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::AskSnapshots&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::AskHistory&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Pause&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Reply&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::BeginStream&& step, Now now);
  void perform(RequestId id, Waiting&& waiting, api::Later&& step, Now now);
  // Keeps the request until the core has answered. Call it before Gateway::submit(), which may answer at
  // once.
  Waiting& await_core(RequestId id, Waiting&& waiting, const ClientRead* read = nullptr);
  void answered(RequestId request, const Answer& answer, Now now) override;
  void turned_away(RequestId request, Now now) override;
  bool is_abandoned(RequestId request) const override;
  void finish(RequestId request, const Answer& answer, Now now);
  // Answers postponed reads, as many as fit into this turn.
  void serve_postponed(Now now);
  // Removes the request with this id; nullopt if there is none.
  std::optional<Waiting> take_waiting(uint64_t id);
  // True if the client has disconnected.
  bool is_gone(ConnId conn) const;
  // Continues requests whose pause may be over.
  void serve_pauses(Now now);
  // Continues the current restore, if there is one.
  void pursue_restore(Now now);

  // relaying.cpp
  // Passes a request on to the node that it is about.
  void relay(Waiting&& waiting, api::Call&& call, const NodeId& node, Now now);
  // Answers a request that another node has passed on.
  void answer_relay(const Waiting& waiting, http::Response&& response);
  void end_relays(const std::vector<Relays::Ended>& ended, Now now);
  void leave_silent_nodes(Now now);

  // Begins held requests, as many as fit into this turn.
  void serve_held(Now now);
  void flush_one(ConnId conn, Now now);
  void touch(ConnId conn);
  // Handles the connection's next request, if it has one and may send it now.
  void settle(ConnId conn, Now now);

  api::Services& services_;
  Gateway& gateway_;
  Ports& ports_;
  Listener& listener_;
  std::unordered_map<ConnId, std::unique_ptr<Conn>> conns_;
  std::unordered_map<ConnId, Called> calls_;
  ConnId next_call_ = ConnId{1} << 61;  // the driver never gets there
  ClientLimits clients_;
  ClientRoom room_;  // all of conns_
  Relays relays_;
  struct {
    std::string text;
    Instant at;
  } shortage_;
  std::vector<ConnId> touched_;
  TurnBudget for_requests_{gateway_.meter()};
  std::deque<ConnId> held_;  // their next request waits for a later turn
  TurnBudget for_reads_{gateway_.meter()};
  PostponedReads postponed_;                       // they stay in waiting_
  std::unordered_map<uint64_t, Waiting> waiting_;  // by request id
  uint64_t next_request_ = 1;
  struct {
    Instant until;  // end of the second in which so many were logged
    size_t told = 0;
  } failures_;
  size_t buffered_ = 0;
  size_t unwritten_ = 0;     // of all connections
  size_t replay_bytes_ = 0;  // of requests that wait to be repeated
  Instant next_scan_;
  bool draining_ = false;
  bool listener_is_closed_ = false;
  size_t new_conns_ = 0;  // counted by the last close_listener()
  Streams streams_;       // each connection is in conns_ or calls_
  struct {
    std::vector<std::pair<Waiting, api::Pause>> all;
    Shares shares{limits::kLockWaitsMax};
    Instant next;           // when to look at them, if there are any
    uint64_t released = 0;  // Keys::released() at the last look
    Index applied;          // the same for Pause::is_over
  } pauses_;
};

}  // namespace patronus
