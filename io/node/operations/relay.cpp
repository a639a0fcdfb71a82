#include "io/node/operations/relay.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/node/limits.h"
#include "io/node/operations/parameters.h"
#include "io/protocols/http/target.h"

namespace patronus::api {
namespace {

enum class Kind : uint8_t { kRequest = 1, kResponse = 2 };

constexpr size_t kUserBytesMax = 256;
constexpr size_t kMethodBytesMax = 16;

void put(Writer& out, const RelayedRequest& message) {
  const http::Request& request = message.request;
  out.u64(message.ticket);
  out.bytes(message.request_id);
  out.bytes(request.method_name);
  out.bytes(request.target);
  const std::string* type = request.header("content-type");
  out.bytes(type == nullptr ? std::string_view() : *type);
  out.bytes(request.body);
  out.boolean(message.caller.has_value());
  if (!message.caller) return;
  out.bytes(message.caller->user);
  out.bytes(message.caller->session);
  out.u8(static_cast<uint8_t>(message.caller->role));
}

void put(Writer& out, const RelayedResponse& message) {
  out.u64(message.ticket);
  out.u16(static_cast<uint16_t>(message.response.status));
  out.u32(static_cast<uint32_t>(message.response.headers.size()));
  for (const http::Header& header : message.response.headers) {
    out.bytes(header.name);
    out.bytes(header.value);
  }
  out.bytes(message.response.body);
}

RelayedRequest get_request(Reader& in) {
  RelayedRequest message;
  message.ticket = in.u64();
  message.request_id = in.text(limits::kRequestIdBytesMax);
  http::Request& request = message.request;
  request.method_name = in.text(kMethodBytesMax);
  request.method = http::method_of(request.method_name);
  request.target = in.text(limits::kHttpTargetBytesMax);
  std::string type = in.text(limits::kHttpHeaderBytesMax);
  if (!type.empty()) request.headers.push_back({"content-type", std::move(type)});
  request.headers.push_back({"x-request-id", message.request_id});
  request.body = in.text(limits::kRelayedBytesMax);
  if (in.boolean()) {
    Caller& caller = message.caller.emplace();
    caller.user = in.text(kUserBytesMax);
    caller.session = in.text(kUserBytesMax);
    caller.role = in.enumerated<UserRole>(static_cast<uint8_t>(UserRole::kMember));
  }
  if (in.ok() && http::parse_target(request)) in.fail();
  return message;
}

RelayedResponse get_response(Reader& in) {
  RelayedResponse message;
  message.ticket = in.u64();
  message.response.status = in.u16();
  message.response.headers.resize(in.count(limits::kHttpHeadersMax, 8));
  for (http::Header& header : message.response.headers) {
    header.name = in.text(limits::kHttpHeaderBytesMax);
    header.value = in.text(limits::kHttpHeaderBytesMax);
  }
  message.response.body = in.text(limits::kRelayedBytesMax);
  return message;
}

}  // namespace

std::string encode_relayed(const Relayed& message) {
  std::string bytes;
  Writer out(bytes);
  const bool is_request = std::holds_alternative<RelayedRequest>(message);
  out.u8(static_cast<uint8_t>(is_request ? Kind::kRequest : Kind::kResponse));
  std::visit([&](const auto& one) { put(out, one); }, message);
  return bytes;
}

std::optional<Relayed> decode_relayed(std::string_view bytes) {
  Reader in(bytes);
  std::optional<Relayed> message;
  if (in.enumerated<Kind>(2) == Kind::kRequest) {
    message = get_request(in);
  } else {
    message = get_response(in);
  }
  return in.done() ? std::move(message) : std::nullopt;
}

bool is_about_one_node(const Operation& operation) {
  return std::any_of(operation.query.begin(), operation.query.end(),
                     [](const Parameter& one) { return one.name == kAboutNode.name; });
}

std::optional<NodeId> take_node(const Operation& operation, http::Request& request) {
  if (!is_about_one_node(operation)) return std::nullopt;
  const std::string* named = request.param("node");
  if (named == nullptr) return std::nullopt;
  NodeId node = *named;
  std::erase_if(request.query, [](const http::QueryParam& one) { return one.name == "node"; });
  return node;
}

}  // namespace patronus::api
