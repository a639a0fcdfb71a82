// What the handlers of etcd's operations share.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/state/store.h"
#include "io/api/call.h"
#include "io/api/parameters.h"
#include "io/api/responses.h"
#include "io/api/schema.h"
#include "io/api/services.h"
#include "io/etcd/errors.h"
#include "io/etcd/message.h"
#include "io/etcd/responses.h"

namespace patronus::etcd {

// Requests and responses are those of etcd's rpc.proto.
inline const api::Object kMessage{"EtcdMessage", {}, nullptr, true};

// Reads each message of the request with `read`, which takes a Message and returns a result, or a variant of
// that and an Error.
template <typename Result, typename Read>
[[nodiscard]] std::variant<std::vector<Result>, Error> understand_all(const http::Request& request, Call call,
                                                                      const Read& read) {
  const std::variant<std::vector<picojson::value>, Error> parsed = parse_messages(request.body, call);
  if (const auto* error = std::get_if<Error>(&parsed)) return *error;
  std::vector<Result> results;
  for (const picojson::value& message : std::get<std::vector<picojson::value>>(parsed)) {
    std::string fault;
    std::variant<Result, Error> result = read(Message(message, fault));
    if (!fault.empty()) return Error{Code::kInvalidArgument, fault};
    if (const auto* error = std::get_if<Error>(&result)) return *error;
    results.push_back(std::get<Result>(std::move(result)));
  }
  return results;
}

// The same for a call that has one message.
template <typename Result, typename Read>
[[nodiscard]] std::variant<Result, Error> understand(const http::Request& request, const Read& read) {
  std::variant<std::vector<Result>, Error> all = understand_all<Result>(request, Call::kSingle, read);
  if (const auto* error = std::get_if<Error>(&all)) return *error;
  return std::move(std::get<std::vector<Result>>(all).front());
}

// Adds a response's fields, besides the header.
using PutFields = std::function<void(json::Writer& out)>;

[[nodiscard]] inline http::Response respond(const api::Services& node, Index revision, const PutFields& put) {
  std::string body;
  json::Writer out(body);
  out.begin_object();
  put_header(out, header_of(node, revision));
  put(out);
  out.finish();
  return api::json_response(200, std::move(body));
}

// Waits until this node's state is recent enough, then answers from it.
[[nodiscard]] inline api::Step read_then(Consistency consistency, std::function<api::Step(Now)>&& answer) {
  ClientRead read;
  read.query = ReachedQuery{};
  read.consistency = consistency;
  return api::Read{std::move(read),
                   [answer = std::move(answer)](const ReadResult&, Now now) { return answer(now); }};
}

}  // namespace patronus::etcd
