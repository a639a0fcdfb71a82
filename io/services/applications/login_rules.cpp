#include "io/services/applications/login_rules.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "io/base/json/utf8.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/applications/rule_path.h"

namespace patronus::api {
namespace {

// Proxies and frameworks in front of an application may each decode the path once more.
constexpr int kDecodingsMax = 4;

// Decodes the bytes that `is_decoded` accepts. A '%' without two hexadecimal digits stays.
std::string decoded_where(std::string_view raw, const auto& is_decoded) {
  std::string text;
  for (size_t i = 0; i < raw.size(); ++i) {
    const int high = raw[i] == '%' && raw.size() - i >= 3 ? hex_value(raw[i + 1]) : -1;
    const int low = high < 0 ? -1 : hex_value(raw[i + 2]);
    const bool is_escape = low >= 0 && is_decoded(high * 16 + low);
    text += is_escape ? static_cast<char>(static_cast<unsigned char>(high * 16 + low)) : raw[i];
    if (is_escape) i += 2;
  }
  return text;
}

std::string decoded_once(std::string_view raw) {
  return decoded_where(raw, [](int) { return true; });
}

// Removes "/segment" from the front of a path that isn't empty, and returns the segment.
std::string_view take_segment(std::string_view& path) {
  const std::string_view segment = path.substr(1, path.find('/', 1) - 1);
  path.remove_prefix(segment.size() + 1);
  return segment;
}

// Whether some program may find ".." in the path, as in "/%252e%252e/", "/..%20/" or an overlong
// "/%c0%ae%c0%ae/".
bool may_climb(std::string_view path) {
  std::string text(path);
  for (int round = 0;; ++round) {
    std::string next = decoded_once(text);
    if (!json::is_valid_utf8(next)) return true;
    next = folded(next);
    if (next == text) break;
    if (round == kDecodingsMax) return true;
    text = std::move(next);
  }
  // IIS decodes "%u002e".
  if (text.find("%u") != std::string::npos) return true;
  std::erase_if(text, [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == '+'; });
  for (size_t at = text.find(".."); at != std::string::npos; at = text.find("..", at + 1)) {
    if (at == 0 || is_path_syntax(text[at - 1])) return true;
  }
  return false;
}

// The beginning of a path that all programs split in the same way, folded.
struct Reading {
  std::vector<std::string> segments;
  // If programs disagree from some point on: the text of that segment before this point. Anything may follow.
  std::optional<std::string> unclear;
};

Reading reading_of(std::string_view path) {
  Reading reading;
  while (!path.empty()) {
    std::string segment = folded(decoded_once(take_segment(path)));
    const auto syntax = std::ranges::find_if(segment, is_path_syntax);
    // Parameters at the end, as in "/page;jsessionid=1", hide no further segment.
    const bool is_clear =
        syntax == segment.end() ||
        (path.empty() && *syntax == ';' && std::none_of(syntax + 1, segment.end(), is_path_syntax));
    segment.erase(syntax, segment.end());
    std::string name(trimmed(segment));
    if (name.find_first_not_of(". ") == std::string::npos) name.clear();
    if (!is_clear || (name.empty() && !path.empty())) {
      reading.unclear = std::move(name);
      break;
    }
    reading.segments.push_back(std::move(name));
  }
  return reading;
}

// Rails takes "admin.json" for "admin", and Windows "admin." and "admin::$INDEX_ALLOCATION".
bool may_name(std::string_view segment, std::string_view name) {
  if (!segment.starts_with(name)) return false;
  const std::string_view rest = trimmed(segment.substr(name.size()));
  return rest.empty() || rest.starts_with('.') || rest.starts_with(':');
}

// `rule` is a folded path.
bool may_be_within(const Reading& reading, std::string_view rule) {
  for (size_t i = 0; rule.size() > 1; ++i) {
    const std::string_view name = trimmed(take_segment(rule));
    if (i == reading.segments.size())
      return reading.unclear && (name.starts_with(*reading.unclear) || may_name(*reading.unclear, name));
    if (!may_name(reading.segments[i], name)) return false;
  }
  return true;
}

bool is_within(std::string_view path, std::string_view rule) {
  return rule == "/" || (path.starts_with(rule) && (path.size() == rule.size() || path[rule.size()] == '/'));
}

// Orders folded paths by their segments, then by their length.
std::pair<size_t, size_t> depth_of(std::string_view rule) {
  return {rule == "/" ? 0 : static_cast<size_t>(std::ranges::count(rule, '/')), rule.size()};
}

void keep_longest(const LoginRule*& longest, const LoginRule& rule) {
  if (longest == nullptr || longest->path.size() < rule.path.size()) longest = &rule;
}

}  // namespace

PathRules rules_for(const std::vector<LoginRule>& rules, std::string_view uri) {
  if (rules.empty()) return {};
  const std::string_view path = uri.substr(0, uri.find('?'));
  const bool may_be_any = !path.starts_with('/') || may_climb(path);
  // Browsers encode blanks and all that isn't ASCII, so these escapes are the exact spelling.
  const std::string exact =
      may_be_any ? "/" : decoded_where(path, [](int byte) { return byte == ' ' || byte >= 0x80; });
  const Reading reading = may_be_any ? Reading{{}, ""} : reading_of(path);

  const LoginRule* certain = nullptr;
  const LoginRule* certain_with_login = nullptr;
  for (const LoginRule& rule : rules) {
    if (!is_within(exact, rule.path)) continue;
    keep_longest(certain, rule);
    if (!rule.is_public) keep_longest(certain_with_login, rule);
  }
  const auto least_depth = depth_of(certain != nullptr ? folded(certain->path) : "/");
  PathRules found;
  for (const LoginRule& rule : rules) {
    if (rule.is_public) continue;
    const std::string loose = folded(rule.path);
    if (&rule == certain || (depth_of(loose) >= least_depth && may_be_within(reading, loose)))
      found.required.push_back(&rule);
  }
  found.is_public = certain != nullptr && found.required.empty();
  if (found.is_public && certain_with_login != nullptr) found.required.push_back(certain_with_login);
  return found;
}

bool is_ambiguous_path(std::string_view uri) {
  std::string path = decoded_once(uri.substr(0, uri.find('?')));
  std::ranges::replace(path, '\\', '/');
  for (size_t begin = 0; begin < path.size();) {
    const size_t end = std::min(path.find('/', begin), path.size());
    const std::string_view segment = std::string_view(path).substr(begin, end - begin);
    const std::string_view name = segment.substr(0, segment.find(';'));
    // The last segment may have parameters only, as in "/;jsessionid=1".
    if (name == "." || name == ".." || (name.empty() && !segment.empty() && end < path.size())) return true;
    begin = end + 1;
  }
  // Many applications take "//x/admin" for the path "/admin" at the host "x".
  return path.starts_with("//");
}

}  // namespace patronus::api
