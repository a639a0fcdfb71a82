#include "io/protocols/http/head_parser.h"

#include <llhttp.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <system_error>

#include "io/protocols/http/authority.h"
#include "io/protocols/http/syntax.h"

// From version 9 on, llhttp is always strict.
#if LLHTTP_VERSION_MAJOR < 9
static_assert(LLHTTP_STRICT_MODE == 1, "llhttp and its users must be compiled in strict mode");
#endif

namespace patronus::http {
namespace {

struct Reading {
  Request& request;
  bool is_name_whole = true;
  bool is_complete = false;
};

Reading& reading_of(llhttp_t* parser) { return *static_cast<Reading*>(parser->data); }

int on_url(llhttp_t* parser, const char* at, size_t size) {
  reading_of(parser).request.target.append(at, size);
  return 0;
}

// llhttp may pass a name or a value in several pieces.
int on_header_field(llhttp_t* parser, const char* at, size_t size) {
  Reading& reading = reading_of(parser);
  if (reading.is_name_whole) {
    reading.request.headers.emplace_back();
    reading.is_name_whole = false;
  }
  std::string& name = reading.request.headers.back().name;
  const size_t before = name.size();
  name.append(at, size);
  std::transform(name.begin() + static_cast<std::ptrdiff_t>(before), name.end(),
                 name.begin() + static_cast<std::ptrdiff_t>(before), [](char c) { return to_lower(c); });
  return 0;
}

int on_header_field_complete(llhttp_t* parser) {
  reading_of(parser).is_name_whole = true;
  return 0;
}

int on_header_value(llhttp_t* parser, const char* at, size_t size) {
  reading_of(parser).request.headers.back().value.append(at, size);
  return 0;
}

int on_header_value_complete(llhttp_t* parser) {
  std::string& value = reading_of(parser).request.headers.back().value;
  while (!value.empty() && is_blank(value.back())) value.pop_back();
  return 0;
}

int on_headers_complete(llhttp_t* parser) {
  reading_of(parser).is_complete = true;
  return 0;
}

llhttp_settings_t make_settings() {
  llhttp_settings_t settings;
  llhttp_settings_init(&settings);
  settings.on_url = on_url;
  settings.on_header_field = on_header_field;
  settings.on_header_field_complete = on_header_field_complete;
  settings.on_header_value = on_header_value;
  settings.on_header_value_complete = on_header_value_complete;
  settings.on_headers_complete = on_headers_complete;
  return settings;
}

Refusal unknown_coding() {
  return {501, "transfer_coding_not_implemented",
          "unsupported Transfer-Encoding: expected a single chunked coding"};
}

Refusal refusal_of(const llhttp_t& parser) {
  switch (static_cast<llhttp_errno_t>(parser.error)) {
    case HPE_INVALID_METHOD:
    case HPE_INVALID_CONSTANT:
      return {501, "method_not_implemented", "the method is not implemented"};
    case HPE_INVALID_TRANSFER_ENCODING:
      return unknown_coding();
    case HPE_INVALID_CONTENT_LENGTH:
      return bad_request("Content-Length is not a number");
    case HPE_UNEXPECTED_CONTENT_LENGTH:
      return bad_request("Content-Length must not be repeated or combined with Transfer-Encoding");
    default:
      return bad_request(std::string("malformed request headers: ") +
                         (parser.reason != nullptr ? parser.reason : "unknown reason"));
  }
}

struct Seen {
  size_t hosts = 0;
  size_t content_lengths = 0;
  size_t transfer_encodings = 0;
  bool close = false;
  bool keep_alive = false;
};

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

std::optional<Refusal> parse_head(std::string_view head, Request& request) {
  static const llhttp_settings_t kSettings = make_settings();
  Reading reading{request};
  llhttp_t parser;
  llhttp_init(&parser, HTTP_REQUEST, &kSettings);
  parser.data = &reading;
  const llhttp_errno_t error = llhttp_execute(&parser, head.data(), head.size());
  // llhttp stops after the head if the client offers an upgrade. The offer is ignored, so this is the normal
  // end.
  if (error != HPE_OK && error != HPE_PAUSED_UPGRADE) return refusal_of(parser);
  if (!reading.is_complete) return bad_request("malformed request headers");
  return std::nullopt;
}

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
