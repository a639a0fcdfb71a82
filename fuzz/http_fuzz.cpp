// Random bytes on an HTTP connection, split as the input says. The requests and answers must not depend on
// how the bytes are split, and llhttp must read accepted requests in the same way.
#include <llhttp.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/protocols/http/authority.h"
#include "io/protocols/http/connection.h"
#include "io/protocols/http/entity_tag.h"
#include "io/protocols/http/media_type.h"
#include "io/protocols/http/syntax.h"
#include "io/protocols/http/target.h"

namespace {

using patronus::Instant;
using patronus::WallTime;
using patronus::http::Connection;
using patronus::http::Limits;
using patronus::http::Request;
using patronus::http::Response;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

Limits small_limits() {
  Limits limits;
  limits.target_bytes_max = 200;
  limits.header_bytes_max = 400;
  limits.header_count_max = 8;
  limits.body_bytes_max = 300;
  limits.pipeline_max = 3;
  return limits;
}

struct Run {
  std::vector<std::string> requests;
  std::vector<std::string> bodies;
  std::string output;
};

void check_request(const Limits& limits, const Request& request) {
  require(request.target.size() <= limits.target_bytes_max);
  require(request.headers.size() <= limits.header_count_max);
  require(request.body.size() <= limits.body_bytes_max);
  for (const std::string& segment : request.segments) {
    require(!segment.empty() && segment != "." && segment != ".." && segment.find('\0') == std::string::npos);
  }
}

std::string describe(const Request& request) {
  std::string text = request.method_name + " " + request.target;
  for (const auto& [name, value] : request.headers) text += "\n" + name + ":" + value;
  return text + (request.keep_alive ? "\n+" : "\n-") + request.body;
}

// Whether a request gets an interim response depends on how much of its body arrived with the headers.
void erase_interim(std::string& output) {
  constexpr std::string_view kInterim = "HTTP/1.1 100 Continue\r\n\r\n";
  for (size_t at = output.find(kInterim); at != std::string::npos; at = output.find(kInterim, at)) {
    output.erase(at, kInterim.size());
  }
}

void settle(const Limits& limits, Connection& connection, Run& run) {
  for (bool again = true; again;) {
    again = false;
    while (auto in = connection.next_request()) {
      again = true;
      check_request(limits, in->request);
      run.requests.push_back(describe(in->request));
      require(in->id == run.requests.size());
      run.bodies.push_back(in->request.body);
      Response answer;
      answer.body = std::to_string(in->id);
      connection.respond(Instant{0}, WallTime{0}, in->id, std::move(answer));
    }
    const std::string output = connection.take_output();
    connection.on_written(Instant{0}, output.size());
    run.output += output;
  }
}

// If `cuts` is empty, all bytes are fed at once.
Run run_connection(std::string_view bytes, std::string_view cuts) {
  const Limits limits = small_limits();
  const size_t held_max =
      limits.target_bytes_max + 64 + limits.header_bytes_max + 2 + limits.body_bytes_max + 600;
  Connection connection(limits, Instant{0}, WallTime{0});
  Run run;
  size_t cut = 0;
  while (!bytes.empty()) {
    const size_t wanted =
        cuts.empty() ? bytes.size() : static_cast<uint8_t>(cuts[cut++ % cuts.size()]) % 40 + size_t{1};
    const size_t size = std::min(wanted, bytes.size());
    connection.feed(Instant{0}, bytes.substr(0, size));
    bytes.remove_prefix(size);
    settle(limits, connection, run);
    require(connection.buffered_bytes() <= held_max);
    require(connection.requests_in_flight() == 0);
    require(connection.wants_read());
  }
  connection.end_of_input(Instant{0});
  settle(limits, connection, run);
  require(connection.wants_close());
  require(connection.deadline() == Instant::never());
  erase_interim(run.output);
  return run;
}

struct Seen {
  std::vector<std::string> bodies;
};

int begin_message(llhttp_t* parser) {
  static_cast<Seen*>(parser->data)->bodies.emplace_back();
  return 0;
}

int take_body(llhttp_t* parser, const char* at, size_t size) {
  static_cast<Seen*>(parser->data)->bodies.back().append(at, size);
  return 0;
}

// llhttp alone must find the same bodies in accepted requests. Otherwise a proxy that parses like llhttp
// could be fooled. llhttp refuses some chunk extensions that RFC 9112 allows ("5 ;a"); then only what it read
// before that counts.
void compare_with_llhttp(std::string_view bytes, const Run& run) {
  llhttp_settings_t settings;
  llhttp_settings_init(&settings);
  settings.on_message_begin = begin_message;
  settings.on_body = take_body;
  Seen seen;
  llhttp_t parser;
  llhttp_init(&parser, HTTP_REQUEST, &settings);
  parser.data = &seen;
  llhttp_errno_t error = HPE_OK;
  while ((error = llhttp_execute(&parser, bytes.data(), bytes.size())) == HPE_PAUSED_UPGRADE) {
    bytes.remove_prefix(static_cast<size_t>(llhttp_get_error_pos(&parser) - bytes.data()));
    llhttp_resume_after_upgrade(&parser);
    if (bytes.empty()) break;
  }
  size_t whole = seen.bodies.size();
  const std::string reason =
      llhttp_get_error_reason(&parser) == nullptr ? "" : llhttp_get_error_reason(&parser);
  const bool refuses_extension =
      error == HPE_INVALID_CHUNK_SIZE || (error == HPE_STRICT && reason.find("chunk") != std::string::npos);
  if (refuses_extension) {
    require(whole > 0);
    --whole;
  } else {
    require(whole >= run.bodies.size());
  }
  for (size_t i = 0; i < std::min(whole, run.bodies.size()); ++i) require(seen.bodies[i] == run.bodies[i]);
}

std::string quoted(std::string_view value) {
  std::string text = "\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') text += '\\';
    text += c;
  }
  return text + '"';
}

// If a field's parser accepts random bytes, the parsed value, written as text, must give the same result.
void try_fields(std::string_view text) {
  using namespace patronus::http;
  if (const auto type = parse_media_type(text)) {
    std::string again = type->type;
    for (const MediaType::Parameter& one : type->parameters)
      again += "; " + one.name + "=" + quoted(one.value);
    const auto read = parse_media_type(again);
    require(read && read->type == type->type && read->parameters.size() == type->parameters.size());
    for (size_t i = 0; i < type->parameters.size(); ++i)
      require(read->parameters[i].value == type->parameters[i].value);
  }
  if (const auto tags = parse_entity_tags(text); tags && !tags->is_any) {
    std::string again;
    for (const EntityTag& tag : tags->tags) {
      require(tags->has_weak(tag.text) && (tag.is_weak || tags->has_strong(tag.text)));
      again += (tag.is_weak ? "W/" : "") + tag.text + ",";
    }
    const auto read = parse_entity_tags(again);
    require(read && read->tags.size() == tags->tags.size());
  }
  if (const auto authority = parse_authority(text)) {
    require(text.starts_with(authority->host) && text.find_first_of("/?#@ ") == std::string_view::npos);
  }
  if (is_chunk_extension(text)) require(text.find_first_of("\r\n") == std::string_view::npos);
}

// A target in absolute form must have the same meaning as its path alone.
void try_target(std::string_view text) {
  if (!text.starts_with('/')) return;
  Request plain;
  plain.target = text;
  Request absolute;
  absolute.target = "http://h:80" + std::string(text);
  const bool is_refused = parse_target(plain).has_value();
  require(parse_target(absolute).has_value() == is_refused);
  if (!is_refused) require(plain.target == absolute.target && plain.segments == absolute.segments);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const size_t cut_count = std::min<size_t>(data[0] % 16, size - 1);
  const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string_view cuts = input.substr(0, cut_count);
  const std::string_view bytes = input.substr(cut_count);
  const Run whole = run_connection(bytes, {});
  for (const std::string_view way : {cuts, std::string_view("\0", 1)}) {
    const Run cut = run_connection(bytes, way);
    require(cut.requests == whole.requests);
    require(cut.output == whole.output);
  }
  compare_with_llhttp(bytes, whole);
  try_fields(bytes);
  try_target(bytes);
  return 0;
}
