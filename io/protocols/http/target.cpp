#include "io/protocols/http/target.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/base/json/utf8.h"
#include "io/base/percent.h"
#include "io/base/values/url.h"
#include "io/protocols/http/authority.h"
#include "io/protocols/http/syntax.h"

namespace patronus::http {
namespace {

enum class Part : uint8_t { kPath, kQuery };

// In a query a plus means a space, as in HTML forms (WHATWG URL section 5.1).
std::optional<Refusal> decode(std::string_view text, Part part, std::string& out) {
  const char space = part == Part::kQuery ? '+' : ' ';  // a path has no space
  if (text.find('%') == std::string_view::npos && text.find(space) == std::string_view::npos) {
    out.assign(text);
    return std::nullopt;
  }
  std::string spaced(text);
  if (part == Part::kQuery) std::replace(spaced.begin(), spaced.end(), '+', ' ');
  std::optional<std::string> decoded = percent_decoded(spaced);
  if (!decoded) return bad_target("invalid percent-encoding in request target");
  if (decoded->find('\0') != std::string::npos) return bad_target("NUL byte in request target");
  out = std::move(*decoded);
  if (!json::is_valid_utf8(out)) return bad_target("the decoded request target is not valid UTF-8");
  return std::nullopt;
}

std::optional<Refusal> parse_path(std::string_view path, std::vector<std::string>& segments) {
  segments.reserve(static_cast<size_t>(std::count(path.begin(), path.end(), '/')));
  const bool has_escapes = path.find('%') != std::string_view::npos;
  size_t begin = 1;
  while (begin < path.size()) {
    const size_t end = std::min(path.find('/', begin), path.size());
    if (end == begin) return bad_target("the path contains an empty segment");
    const std::string_view written(&path[begin], end - begin);
    std::string& decoded = segments.emplace_back(written);
    if (has_escapes) {
      if (auto refusal = decode(written, Part::kPath, decoded)) return refusal;
    }
    const std::string_view segment = decoded;
    // Check this after decoding, or "%2e%2e" would work where ".." is refused.
    if (segment.starts_with('.') && (segment == "." || segment == ".."))
      return bad_target("the path contains a dot segment");
    begin = end + 1;
  }
  return std::nullopt;
}

std::optional<Refusal> parse_query(std::string_view query, std::vector<QueryParam>& params) {
  while (!query.empty()) {
    const std::string_view piece = take_until(query, '&');
    if (piece.empty()) continue;
    const size_t equals = piece.find('=');
    QueryParam& param = params.emplace_back();
    if (auto refusal = decode(piece.substr(0, equals), Part::kQuery, param.name)) return refusal;
    if (equals == std::string_view::npos) continue;
    if (auto refusal = decode(piece.substr(equals + 1), Part::kQuery, param.value)) return refusal;
  }
  return std::nullopt;
}

// Removes scheme and host from a target in absolute form. Any host is accepted, as in the Host header.
std::optional<Refusal> reduce_to_origin_form(std::string& target) {
  const Url url(target);
  if (url.scheme.empty()) return bad_target("the request target does not begin with a slash");
  if (!equals_ignoring_case(url.scheme, "http") && !equals_ignoring_case(url.scheme, "https")) {
    return bad_target("the request target must use the http or https scheme");
  }
  const std::optional<Authority> authority = parse_authority(url.authority);
  if (url.login || !authority || authority->host.empty()) return bad_target("invalid host in request target");
  target = (url.rest.starts_with('/') ? "" : "/") + url.rest;
  return std::nullopt;
}

}  // namespace

std::optional<Refusal> parse_target(Request& request) {
  if (request.method == Method::kOptions && request.target == "*") return std::nullopt;
  if (!all_bytes(request.target, [](uint8_t c) { return c > 0x20 && c < 0x7F; })) {
    return bad_target("control or non-ASCII character in request target");
  }
  if (!request.target.starts_with('/')) {
    if (auto refusal = reduce_to_origin_form(request.target)) return refusal;
  }
  const std::string_view target = request.target;
  if (target.find('#') != std::string_view::npos)
    return bad_target("the request target must not contain a fragment");
  const size_t question = target.find('?');
  const std::string_view path = target.substr(0, question);
  if (auto refusal = parse_path(path, request.segments)) return refusal;
  request.ends_with_slash = path.size() > 1 && path.ends_with('/');
  if (question == std::string_view::npos) return std::nullopt;
  return parse_query(target.substr(question + 1), request.query);
}

}  // namespace patronus::http
