// Runs API operations for the HTTP and gRPC servers, and for requests that other nodes relay.
//
// The dispatcher authenticates the caller and calls the operation's handler. The handler returns a Step
// (io/node/operations/call.h): either the response, or an asynchronous action such as a write, with a
// continuation that gets its result. A turn is one iteration of the event loop.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "io/base/limits.h"
#include "io/base/shares.h"
#include "io/node/activity/activity.h"
#include "io/node/activity/ledger.h"
#include "io/node/calls/relays.h"
#include "io/node/clients/connection_table.h"
#include "io/node/clients/turn.h"
#include "io/node/gateway/gateway.h"
#include "io/node/operations/access.h"
#include "io/node/operations/call.h"
#include "io/node/operations/conditions.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/subjects.h"
#include "io/node/operations/view.h"
#include "io/node/ports.h"
#include "io/node/streams/long_polls.h"
#include "io/node/streams/streams.h"
#include "io/protocols/http/message.h"
#include "io/protocols/http/outlet.h"

namespace patronus {

// The dispatcher's view of a client: an HTTP connection or a gRPC call.
class CallingClient {
 public:
  virtual ~CallingClient() = default;
  [[nodiscard]] virtual const Remote& remote() const = 0;
  // Counts the client's connection for the application, as ConnectionTable::claim() does.
  [[nodiscard]] virtual bool claim(std::string_view application, Now now) = 0;
  // The usage stats of the client's connection.
  [[nodiscard]] virtual activity::Client& figures() = 0;
  // Delivers the response. Called once for each Dispatcher::begin(), possibly before that returns. It must
  // not detach the client.
  virtual void answer(http::Response&& response, const std::string& request_id, Now now) = 0;
  // Where the body of a streaming response is written; null if the client can't receive a stream.
  [[nodiscard]] virtual http::Outlet* outlet() = 0;
  // Called after data was appended to the outlet, so that the server flushes it.
  virtual void touch() {}
  // True if the client has closed its sending side. That is how a proxy signals that its own client has
  // disconnected.
  [[nodiscard]] virtual bool has_left() const { return false; }
};

class Dispatcher final : private Gateway::Codec {
 public:
  class Listener : public api::NodeControl {
   public:
    // Returns false if too many passwords are waiting; otherwise password_done() brings the result.
    [[nodiscard]] virtual bool hash_password(auth::PasswordJob&& job) = 0;
    // For both, snapshot_answered() delivers the result. They return false if the caller must retry later.
    [[nodiscard]] virtual bool make_snapshot(uint64_t ticket) = 0;
    [[nodiscard]] virtual bool query_snapshots(SnapshotQuery&& query) = 0;
    // Sends bytes to another node, as PeerLinks::relay() does. Returns false if there is no link.
    [[nodiscard]] virtual bool relay(const NodeId&, std::string_view) { return false; }
  };

  // All arguments must outlive the dispatcher.
  Dispatcher(api::View& node, api::Subjects& subjects, ConnectionTable& table, activity::Activity& activity,
             Listener& listener);

  // The client must live until detach().
  void attach(ConnId conn, CallingClient& client) { clients_.emplace(conn, Attached{&client}); }
  // Attaches one of several clients that share a connection, such as a gRPC call. Returns a new id for the
  // client.
  [[nodiscard]] ConnId attach(CallingClient& client);
  void detach(ConnId conn);
  // Call it when CallingClient::has_left() has become true for any client.
  void client_left() { pauses_.next = Instant{}; }
  // Starts a request. CallingClient::answer() delivers the response.
  void begin(ConnId conn, http::Request&& request, Now now);
  void begin(ConnId conn, const api::Target& target, api::Rpc&& rpc, const std::string& request_id, Now now);
  [[nodiscard]] api::Target target_of(const http::Request& request) const {
    return subjects_.target_of(request);
  }
  [[nodiscard]] Streams& streams() { return streams_; }

  // A request id for a request that a server rejects itself. `client_id` is the id that the client sent, or
  // null; it is used if it is valid.
  [[nodiscard]] std::string new_request_id(const std::string* client_id);
  void count_request(std::string_view path, http::Method method, int status, Duration took);

  // The result of hash_password().
  void password_done(auth::PasswordDone&& done, Now now);
  // The result of make_snapshot() or query_snapshots().
  void snapshot_answered(SnapshotAnswer&& answered, Now now);

  // The result of Ports::fetch().
  void fetched(const WebAnswer& answered, Now now);
  // The result of Ports::query_history().
  void history_answered(const history::Answer& answered, Now now);

  // Handles a request that another member has relayed to this node, or the response to a request that this
  // node has relayed.
  void relayed(const NodeId& from, std::string_view bytes, Now now);
  // The link to that node has ended.
  void lost_link(const NodeId& node, Now now);

  // Continues the work that waits for this turn: reads, streams, paused requests and the background job.
  void serve(Now now);
  // While the node drains, streams and paused requests end, so that clients move to other nodes.
  void set_draining(bool draining) { draining_ = draining; }
  [[nodiscard]] bool is_draining() const { return draining_; }
  [[nodiscard]] size_t unanswered() const { return waiting_.size() + pauses_.all.size(); }
  // The size of the request bodies that wait until this node has caught up.
  [[nodiscard]] size_t held_bytes() const { return replay_bytes_; }
  // True if reads wait for nothing but the next serve().
  [[nodiscard]] bool needs_turn() const { return !postponed_.empty() || !gathered_.empty(); }
  [[nodiscard]] Instant deadline() const;

 private:
  // What a request adds to its application's ledger.
  struct Counted {
    std::shared_ptr<activity::Ledger> ledger = nullptr;  // null: the request isn't counted
    std::string ns = {};
    std::string key = {};
    size_t bytes_in = 0;
    Work work = 0;
    Delays delays = {};
    bool has_paused = false;
  };
  // A request that is not answered yet.
  struct Waiting {
    ConnId conn = {};
    api::Target target = {};
    http::Method method = http::Method::kGet;
    std::string request_id = {};
    Instant began = {};
    std::unique_ptr<api::Validators> validators = nullptr;  // for reads: the request's cache validators
    std::unique_ptr<api::Call> replay = nullptr;            // run again once this node has caught up
    bool is_rpc = false;
    bool caught_up = false;    // the replayed request may rely on this node's state being recent
    bool only_reads = false;   // nothing was begun that must be completed
    bool reads_state = false;  // as in PostponedReads::Read
    std::string user = {};     // whose share of limited resources the request uses
    // The caller and the namespace of a read. Access is checked again when the read completes, since
    // permissions may have changed meanwhile.
    std::optional<std::pair<Caller, std::string>> reader = {};
    std::string written = {};  // the namespace of an operation that may write
    size_t body_bytes = 0;
    bool has_written = false;  // the request made another write before its latest
    Instant write_began = Instant::never();
    Counted counted = {};
    // The continuation, which is called with the result of the pending step.
    std::variant<std::monostate, std::function<api::Step(const WriteResult&, Now)>,
                 std::function<api::Step(const ReadResult&, Now)>,
                 std::function<api::Step(const TransferResult&, Now)>,
                 std::function<api::Step(auth::PasswordDone&&, Now)>,
                 std::function<api::Step(SnapshotAnswer&&, Now)>,
                 std::function<api::Step(const history::Answer&, Now)>,
                 std::function<api::Step(const activity::Gathered&, Now)>,
                 std::function<api::Step(const WebAnswer&, Now)>,
                 std::function<api::Step(api::AwaitNews::Reason, Now)>>
        then = {};
  };
  struct Attached {
    CallingClient* client = nullptr;
    uint64_t request = 0;  // the id of its last request to the core; 0 once it has the response
  };

  // Null if the client has disconnected, or if the request was relayed by another node.
  [[nodiscard]] CallingClient* client_of(ConnId conn) const;

  // requests.cpp
  void run(Waiting&& waiting, api::Call&& call, Now now);
  api::Who identify(const api::Operation& operation, const api::Call& call, Now now, bool stale_will_do);
  // Authenticates and authorizes the caller. Returns false if the request was rejected, or must wait until
  // this node has caught up.
  bool admit(Waiting& waiting, api::Call& call, Now now);
  void wait_to_catch_up(Waiting&& waiting, api::Call&& call, ClientRead&& read, Now now,
                        std::optional<Duration> timeout = std::nullopt);
  std::optional<api::Step> redirect(const api::Operation& operation, const http::Request& request) const;
  void answer(const Waiting& waiting, http::Response&& response, Now now);
  void answer(const Waiting& waiting, const api::Problem& problem, Now now);
  // Logs that this node or the cluster could not serve a request.
  void tell_failure(const Waiting& waiting, const http::Response& response, Now now);
  api::Origin origin_of(const Waiting& waiting) const { return {waiting.request_id, listener_.leader_id()}; }

  // counting.cpp
  // `call` has a caller.
  void begin_counting(Waiting& waiting, const api::Call& call, std::string_view application, Now now);
  static void note_place(Waiting& waiting, const api::Call& call, std::string_view ns);
  void count_refused_login(const Waiting& waiting, const api::Call& call, const api::Problem& problem,
                           Now now);
  void count_missed_changes(ConnId conn, Now now);
  // `work`: of the response.
  void end_counting(const Waiting& waiting, const http::Response& response, Work work, Now now);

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
  void perform(RequestId id, Waiting&& waiting, api::AskNodes&& step, Now now);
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
  // Completes postponed reads and finished queries to all nodes, as many as fit into this turn.
  void serve_postponed(Now now);
  // Removes the request with this id; nullopt if there is none.
  std::optional<Waiting> take_waiting(uint64_t id);
  // Passes the result to the continuation of the request with this id, if the request still waits.
  template <typename T>
  void resume(uint64_t id, T&& result, Now now);
  // True if the client has disconnected.
  bool is_gone(ConnId conn) const;
  // Continues requests whose pause may be over.
  void serve_pauses(Now now);
  void pursue_job(Now now);

  // polling.cpp
  void perform(RequestId id, Waiting&& waiting, api::AwaitNews&& step, Now now);
  void continue_poll(uint64_t request, api::AwaitNews::Reason reason, Now now);
  // Resumes the long polls that are due, as many as fit into this turn.
  void serve_polls(Now now);
  [[nodiscard]] size_t polls_max() const;

  // relaying.cpp
  // Passes a request on to the node that it is about.
  void relay(Waiting&& waiting, api::Call&& call, const NodeId& node, Now now);
  // Answers a request that another node has passed on.
  void answer_relay(const Waiting& waiting, http::Response&& response);
  void end_relays(const std::vector<Relays::Ended>& ended, Now now);
  void leave_silent_nodes(Now now);

  api::View& node_;
  api::Subjects& subjects_;
  Gateway& gateway_;
  Ports& ports_;
  ConnectionTable& table_;
  activity::Activity& activity_;
  Listener& listener_;
  std::unordered_map<ConnId, Attached> clients_;
  ConnId next_client_ = ConnId{1} << 61;  // above all ids that the driver assigns
  Relays relays_;
  Instant next_relay_check_;
  TurnBudget for_reads_{gateway_.meter()};
  PostponedReads postponed_;                       // their requests stay in waiting_
  std::unordered_map<uint64_t, Waiting> waiting_;  // by request id
  std::deque<std::pair<uint64_t, std::shared_ptr<const activity::Gathered>>> gathered_;  // by request id
  uint64_t next_request_ = 1;
  struct {
    Instant until;  // the end of the second in which `told` failures were logged
    size_t told = 0;
  } failures_;
  size_t replay_bytes_ = 0;  // bodies of the requests that wait to be run again
  bool draining_ = false;
  Shares http_streams_{table_.limits().http_streams};
  Shares grpc_streams_{table_.limits().grpc_streams};
  Streams streams_;  // of clients_
  LongPolls polls_;  // their requests stay in waiting_
  TurnBudget for_polls_{gateway_.meter()};
  struct {
    std::vector<std::pair<Waiting, api::Pause>> all;
    Shares shares{limits::kLockWaitsMax};
    Instant next;           // when to check the paused requests, if there are any
    uint64_t released = 0;  // Keys::released() at the last check
    Index applied;          // the applied index at the last check of Pause::is_over
  } pauses_;
};

}  // namespace patronus
