// What the handlers of etcd's operations share.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/state/state_view.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/schemas.h"
#include "io/node/operations/view.h"
#include "io/services/etcd/errors.h"
#include "io/services/etcd/message.h"
#include "io/services/etcd/responses.h"

namespace patronus::etcd {

// Requests and responses are those of etcd's rpc.proto.
inline const api::Object kMessage{"EtcdMessage", {}, nullptr, true};
// The route of one of etcd's methods.
[[nodiscard]] api::AnyRoute method_at(std::string_view path, const api::Object* answer = &kMessage);

// Reads a message, which is a value of JSON or the bytes of protobuf, with `read`. That takes a Message and
// returns a T or a Result<T, Error>.
template <typename T>
Result<T, Error> understand_one(const auto& message, const auto& read) {
  std::string fault;
  Result<T, Error> result = read(Message(message, fault));
  if (!fault.empty()) return Error{Code::kInvalidArgument, fault};
  return result;
}

// Replaces an error by its response, which a handler passes on with TRY().
template <typename T>
Result<T, http::Response> or_response(Result<T, Error> result) {
  if (!result.ok()) return error_response(result.error());
  return *std::move(result);
}

// Reads each message of a request.
template <typename T>
Result<std::vector<T>, http::Response> understand_all(const api::Call& request, Call call, const auto& read) {
  std::vector<T> results;
  if (request.rpc) {
    results.push_back(TRY(or_response(understand_one<T>(std::string_view(request.body()), read))));
    return results;
  }
  const std::vector<picojson::value> messages = TRY(or_response(parse_messages(request.body(), call)));
  for (const picojson::value& message : messages)
    results.push_back(TRY(or_response(understand_one<T>(message, read))));
  return results;
}

// The same for a call that has one message.
template <typename T>
Result<T, http::Response> understand(const api::Call& request, const auto& read) {
  if (request.rpc) return or_response(understand_one<T>(std::string_view(request.body()), read));
  std::vector<T> all = TRY(understand_all<T>(request, Call::kSingle, read));
  return std::move(all.front());
}

using PutResult = std::function<void(Out& out, const WriteResult& result)>;

// How a client is answered.
struct Responder {
  Responder(api::View& view, const api::Call& call);

  [[nodiscard]] const StateView& store() const { return node->gateway.store(); }
  // Valid until the next entry.
  [[nodiscard]] const EtcdNumbering& numbering() const { return store().registry().etcd_numbering(ns); }
  [[nodiscard]] Header header(Index revision) const;
  // Appends a whole message. In a stream of JSON, each is a `result` on a line. Returns the lists that `put`
  // has left out.
  std::vector<Gap> append(std::string& text, Call call, Index revision, const PutFields& put) const;
  [[nodiscard]] http::Response response(std::string&& messages) const;
  [[nodiscard]] http::Response respond(Index revision, const PutFields& put) const;
  [[nodiscard]] http::Response respond(const PutFields& put) const { return respond(store().applied(), put); }
  // Responds once the write is done.
  [[nodiscard]] api::Step submit(ClientWrite&& write, PutResult&& put) const;

  api::View* node;
  Encoding encoding;
  std::string ns;
};

// Also who asks.
struct Client : Responder {
  Client(api::View& view, const api::Call& call);

  [[nodiscard]] bool may(Action action) const {
    return node->gateway.authorize(caller, action, ns) == Permission::kGiven;
  }
  // Writes the batch to the client's namespace.
  [[nodiscard]] ClientWrite write(BatchOp&& batch) const;
  [[nodiscard]] api::Step run(BatchOp&& batch, PutResult&& put) const {
    return submit(write(std::move(batch)), std::move(put));
  }

  Caller caller;  // empty if the operation needs none
};

// The response for a write that was not done.
[[nodiscard]] api::Step failure_of(const WriteResult& result);
// Waits until this node's state is recent enough, then answers from it.
[[nodiscard]] api::Step read_then(Consistency consistency, std::function<api::Step(Now)>&& answer);
// etcd's clients expect a positive number.
[[nodiscard]] LeaseId new_lease(api::View& node);

}  // namespace patronus::etcd
