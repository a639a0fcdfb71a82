// Requests about one node, such as `POST /api/v1/admin/drain?node=ID`: behind a load balancer, clients can't
// choose the node that they ask. The asked node checks the caller's role, passes the request on over its link
// to the other node, and returns that node's response. Certificates prove which nodes are at the ends of a
// link, and members trust each other, so the other node believes who the caller is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/types.h"
#include "io/node/operations/access.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

struct RelayedRequest {
  uint64_t ticket = 0;  // comes back with the response
  std::string request_id;
  // Of the headers, only the content type is sent.
  http::Request request;
  std::optional<Caller> caller;  // user, session and role are sent
};
struct RelayedResponse {
  uint64_t ticket = 0;
  http::Response response;
};
using Relayed = std::variant<RelayedRequest, RelayedResponse>;

[[nodiscard]] std::string encode_relayed(const Relayed& message);
// nullopt if the bytes are not exactly one valid message.
[[nodiscard]] std::optional<Relayed> decode_relayed(std::string_view bytes);

// Whether the operation has kAboutNode.
[[nodiscard]] bool is_about_one_node(const Operation& operation);
// Removes the parameter `node` from the request of such an operation, and returns it.
[[nodiscard]] std::optional<NodeId> take_node(const Operation& operation, http::Request& request);

}  // namespace patronus::api
