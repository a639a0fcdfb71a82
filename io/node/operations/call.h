// What a handler gets, and what it returns: a response, or a step that needs time and has a function for what
// follows.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/node/requests/request.h"
#include "io/base/web_request.h"
#include "io/node/activity/query.h"
#include "io/node/operations/access.h"
#include "io/node/operations/operation.h"
#include "io/node/operations/problem.h"
#include "io/node/ports.h"
#include "io/node/streams/stream.h"
#include "io/protocols/auth/passwords/password_job.h"
#include "io/protocols/http/message.h"
#include "io/storage/history/query.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::api {

// A request of a gRPC client. The response has messages of protobuf too.
struct Rpc {
  std::string message;
  std::string token;
  bool is_of_python = false;
};

// A request whose caller may make it.
struct Call {
  http::Request request = {};
  Origin origin = {};
  std::optional<Caller> caller = {};    // set if the operation needs a role
  std::optional<Problem> unknown = {};  // if it needs none: why the caller's token or cookie doesn't count
  Remote remote = {};
  ConnId conn = {};
  RequestId id = {};            // for Later
  std::optional<Rpc> rpc = {};  // instead of the request
  protocol::Version cluster_version = protocol::kNewest;
  std::string key = {};  // the handler may name the key in the body, for the application's busiest keys

  [[nodiscard]] const std::string& body() const { return rpc ? rpc->message : request.body; }
};

struct Step;

// A write to the log. The gateway fills in the request's id and deadline.
struct Write {
  ClientWrite write;
  std::function<Step(const WriteResult&, Now)> then;
  std::optional<Duration> patience = {};  // without it, the request timeout
};

// A read through the core. A failed read is answered by the server.
struct Read {
  ClientRead read;
  std::function<Step(const ReadResult&, Now)> then;
};

struct ChangeLeader {
  ClientTransfer transfer;
  std::function<Step(const TransferResult&, Now)> then;
};

// A password for the worker threads. The server fills in the job's id.
struct HashPassword {
  auth::PasswordJob job;
  std::function<Step(auth::PasswordDone&&, Now)> then;
};

// A question about this node's snapshot files, or without a query a new snapshot.
struct AskSnapshots {
  std::optional<SnapshotQuery> query;
  std::function<Step(SnapshotAnswer&&, Now)> then;
};

// A question about what this node has measured. The server fills in the query's ticket.
struct AskHistory {
  history::Query query;
  std::function<Step(const history::Answer&, Now)> then;
};

// A question to all nodes about what applications do.
struct AskNodes {
  activity::Query query;
  std::function<Step(const activity::Gathered&, Now)> then;
};

// A request to another server. The server fills in its ticket.
struct Fetch {
  WebRequest request;
  std::function<Step(const WebAnswer&, Now)> then;
};

// Continues at `until` at the latest. `then` may return another pause.
struct Pause {
  enum class Reason : uint8_t {
    kProgress,    // the time has come, or a lock was released
    kEnding,      // the node drains, or too many requests wait
    kClientLeft,  // nobody will read the response
  };
  Instant until;
  std::function<Step(Reason, Now)> then;
  std::function<bool()> is_over = nullptr;  // asked when entries were applied; then it continues early
};

// Continues when Subjects::feed() wakes the subject, or at `until`. `then` may return another one.
struct AwaitNews {
  enum class Reason : uint8_t {
    kDue,
    kNoPlace,  // too many requests wait, or a later one waits for the same subject
    kDraining,
  };
  std::string subject;
  Instant until;
  std::function<Step(Reason, Now)> then;
};

// A response with a write that nobody waits for.
struct Reply {
  Checked<http::Response> response;
  WriteOp write;
  bool only_if_unread = false;  // writes only if the client has left
};

// A response that goes on (io/node/streams).
struct BeginStream {
  http::Response response;
  std::unique_ptr<Stream> stream;
};

// The response follows through Job::take_answer(), with the call's id.
struct Later {};

using AnyStep = std::variant<http::Response, Problem, Write, Read, ChangeLeader, HashPassword, AskSnapshots,
                             AskHistory, AskNodes, Fetch, Pause, AwaitNews, Reply, BeginStream, Later>;
struct Step : AnyStep {
  using AnyStep::AnyStep;
};

}  // namespace patronus::api
