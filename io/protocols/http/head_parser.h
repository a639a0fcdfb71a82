// Parses request heads with llhttp, and checks the headers about the message: its body, connection and host.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "io/protocols/http/limits.h"
#include "io/protocols/http/refusal.h"

namespace patronus::http {

// Parses a complete head, from the method to the empty line, that HeadScanner has accepted. Fills in target
// and headers of `request`: names in lower case, values without surrounding white space. Otherwise returns
// what llhttp refuses.
[[nodiscard]] std::optional<Refusal> parse_head(std::string_view head, Request& request);

struct Framing {
  bool is_chunked = false;
  uint64_t content_length = 0;
  bool expects_continue = false;
  bool keep_alive = true;

  [[nodiscard]] bool has_body() const { return is_chunked || content_length > 0; }
};

// Checks the headers that determine where a request ends and which host it is for (RFC 9112 sections 3.2, 6
// and 9.3, RFC 9110 section 10.1.1). Fills in `framing`, or returns why the request is refused. Everything
// that two parsers could read differently is refused, to prevent request smuggling.
[[nodiscard]] std::optional<Refusal> check_headers(const Request& request, bool is_http10,
                                                   const Limits& limits, Framing& framing);

}  // namespace patronus::http
