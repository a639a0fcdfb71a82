// HTTP requests and responses.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/protocols/grpc/status.h"

namespace patronus::http {

enum class Method : uint8_t { kGet, kHead, kPut, kPost, kDelete, kPatch, kOptions, kOther };

struct Header {
  std::string name;  // lower case in a request
  std::string value;
};

struct QueryParam {
  std::string name;
  std::string value;
};

// A complete, checked request. `segments` is the path split at '/'. Like `query` it is percent-decoded and
// valid UTF-8. A decoded segment may contain '/', but never NUL. `query` follows the rules of HTML forms: '+'
// is a space.
struct Request {
  Method method = Method::kGet;
  std::string method_name;
  std::string target;  // in origin form: path and query
  std::vector<std::string> segments;
  bool ends_with_slash = false;  // a slash follows the last segment
  std::vector<QueryParam> query;
  std::vector<Header> headers;
  std::string body;
  bool keep_alive = true;       // whether the connection may stay open (RFC 9112 section 9.3)
  std::string_view route = {};  // for a handler: its template, such as "/api/v1/users/{id}"

  // The segment that stands for `{name}`, which the template must have.
  [[nodiscard]] const std::string& path_param(std::string_view name) const { return path_param(name, route); }
  [[nodiscard]] const std::string& path_param(std::string_view name, std::string_view path_template) const;

  // The value of the first header or parameter with that name, or null. Valid as long as the request.
  [[nodiscard]] const std::string* header(std::string_view lower_name) const;
  [[nodiscard]] const std::string* param(std::string_view name) const;
  // The values of all headers with that name, in order.
  [[nodiscard]] std::vector<std::string_view> all(std::string_view lower_name) const;
  // All headers with that name as one list (RFC 9110 section 5.3); nullopt if there is none.
  [[nodiscard]] std::optional<std::string> list(std::string_view lower_name) const;
};

// A handler's response. The connection adds Content-Length, Connection and Date; if a handler sets these or
// Transfer-Encoding, they are ignored.
struct Response {
  int status = 200;  // 200 to 999, or 101; other values are sent as 500
  std::vector<Header> headers;
  std::string body;
  bool close = false;  // close the connection after this response
  // More of the body follows through Connection::append(). With status 101 the connection then speaks another
  // protocol, which the header Upgrade names (RFC 9110 section 7.8).
  bool streams = false;
  bool is_bare = false;           // only the body is sent, for a client that reads no HTTP; set `close` too
  std::string_view problem = {};  // an error's code, in static storage; for logs
  bool is_retryable = false;      // the error will pass
  grpc::Status rpc = {};          // instead of `status`, for a gRPC client
  // The server's own headers, written by add_header_line(). They are sent as they are, after `headers`.
  std::string header_lines = {};
};

[[nodiscard]] Method method_of(std::string_view name);

// The reason phrase from RFC 9110 section 15, or "Unknown".
[[nodiscard]] std::string_view reason_phrase(int status);

}  // namespace patronus::http
