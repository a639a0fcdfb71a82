#include "io/protocols/http/request_checks.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>
#include <system_error>

#include "io/protocols/http/authority.h"
#include "io/protocols/http/syntax.h"

namespace patronus::http {
namespace {

struct Seen {
  size_t hosts = 0;
  size_t content_lengths = 0;
  size_t transfer_encodings = 0;
  bool close = false;
  bool keep_alive = false;
};

Refusal unknown_coding() {
  return {501, "transfer_coding_not_implemented",
          "unsupported Transfer-Encoding: expected a single chunked coding"};
}

std::optional<Refusal> check_host(const std::string& value, Seen& seen) {
  if (++seen.hosts > 1) return bad_request("more than one Host header");
  // The host may be empty if the target's URI has none (RFC 9112 section 3.2); some health checks send that.
  if (!parse_authority(value))
    return bad_request("invalid Host header: expected a host with an optional port");
  return std::nullopt;
}

std::optional<Refusal> check_length(const std::string& value, const Limits& limits, Seen& seen,
                                    Framing& framing) {
  if (++seen.content_lengths > 1) return bad_request("more than one Content-Length header");
  if (value.empty() || !std::all_of(value.begin(), value.end(), is_digit)) {
    return bad_request("Content-Length is not a number");
  }
  const auto [end, ec] = std::from_chars(value.data(), value.data() + value.size(), framing.content_length);
  if (ec != std::errc() || end != value.data() + value.size())
    return bad_request("Content-Length is too large");
  if (framing.content_length > std::max(limits.body_bytes_max, limits.judged_body_bytes_max)) {
    const std::string for_files = limits.judged_body_bytes_max == 0
                                      ? ""
                                      : " (" + std::to_string(limits.judged_body_bytes_max) + " for imports)";
    return Refusal{
        413, "body_too_large",
        "the request body exceeds " + std::to_string(limits.body_bytes_max) + " bytes" + for_files};
  }
  return std::nullopt;
}

void read_connection(std::string_view value, Seen& seen) {
  for_each_element(value, [&](std::string_view option) {
    seen.close = seen.close || equals_ignoring_case(option, "close");
    seen.keep_alive = seen.keep_alive || equals_ignoring_case(option, "keep-alive");
  });
}

std::optional<Refusal> check_header(const Header& header, bool is_http10, const Limits& limits, Seen& seen,
                                    Framing& framing) {
  const std::string_view name = header.name;
  const std::string& value = header.value;
  if (name == "host") return check_host(value, seen);
  if (name == "content-length") return check_length(value, limits, seen, framing);
  if (name == "transfer-encoding") {
    if (is_http10) return bad_request("Transfer-Encoding is not allowed in HTTP/1.0 requests");
    if (++seen.transfer_encodings > 1 || !equals_ignoring_case(value, "chunked")) return unknown_coding();
    framing.is_chunked = true;
  } else if (name == "connection") {
    read_connection(value, seen);
  } else if (name == "expect") {
    bool is_known = true;
    for_each_element(value, [&](std::string_view one) {
      is_known = is_known && (one.empty() || equals_ignoring_case(one, "100-continue"));
    });
    if (!is_known) {
      return Refusal{417, "expectation_failed", "unsupported Expect header: only 100-continue is supported"};
    }
    // Ignore it from HTTP/1.0 clients, which don't understand interim responses.
    framing.expects_continue = !is_http10 && !value.empty();
  }
  return std::nullopt;
}

}  // namespace

std::optional<Refusal> check_headers(const Request& request, bool is_http10, const Limits& limits,
                                     Framing& framing) {
  framing = {};
  Seen seen;
  for (const Header& header : request.headers) {
    if (auto refusal = check_header(header, is_http10, limits, seen, framing)) return refusal;
  }
  if (seen.hosts == 0 && !is_http10) return bad_request("the Host header is missing");
  if (seen.content_lengths > 0 && seen.transfer_encodings > 0) {
    return bad_request("Content-Length must not be combined with Transfer-Encoding");
  }
  framing.keep_alive = !seen.close && (!is_http10 || seen.keep_alive);
  return std::nullopt;
}

}  // namespace patronus::http
