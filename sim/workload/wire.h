// Encodes the model's requests for HTTP, gRPC and Redis, and decodes what nodes send back.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/protocols/grpc/client.h"
#include "sim/model/request.h"
#include "sim/workload/grpc_call.h"
#include "sim/workload/http_text.h"

namespace patronus::sim {

struct WireResult {
  enum class Kind {
    kResponse,
    kNotDone,  // the node promises that the request has no effect
    kUnknown,
  };
  Kind kind = Kind::kUnknown;
  model::Response response = {};
};

// A request of etcd's API on a gRPC connection of its own.
struct GrpcExchange {
  GrpcExchange(const model::Request& request, const model::Credential& credential, const std::string& label,
               uint32_t window);
  // What the client says after these bytes, such as that it takes more.
  std::string reply_to(std::string_view bytes);

  grpc::Client client;
  GrpcCall call;
};

// `label` is the X-Request-Id of a request over HTTP.
std::string encode_request(const model::Request& request, const model::Credential& credential,
                           const std::string& label);
WireResult decode_http(const model::Request& request, const HttpAnswer& response);
// nullopt until `input` has the replies to all commands that encode_request() has written.
std::optional<WireResult> decode_redis(const model::Request& request, const model::Credential& credential,
                                       std::string_view input);
std::string encode_redis(const std::vector<model::Words>& commands);
// Removes one reply from the front of the input; nullopt if it is incomplete.
std::optional<model::Json> take_redis_reply(std::string_view& input);
// The reply says that a script has lost its process, and has done nothing.
bool is_abandoned_script(std::string_view reply);
// Parses JSON, and decodes its keys and values from base64. Throws a Violation if it is malformed.
model::Json decode_json(const std::string& text, bool is_etcd);

}  // namespace patronus::sim
