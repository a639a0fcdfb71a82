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
#include "io/protocols/http/syntax.h"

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

bool is_control(char c) { return static_cast<unsigned char>(c) < ' '; }

// True if some server might read the first segment of `text` as "..". Servers may drop spaces and control
// characters, or cut the name at one. But no server reads a name such as "...And_More" as "..".
bool may_be_parent(std::string_view text) {
  const auto end =
      std::ranges::find_if(text, [](char c) { return c != '.' && c != ' ' && c != '+' && !is_control(c); });
  const auto dots = std::count(text.begin(), end, '.');
  const bool is_word =
      end != text.end() && (http::is_alphanumeric(*end) || static_cast<unsigned char>(*end) >= 0x80);
  return dots >= 2 && (!is_word || dots != end - text.begin());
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
  for (size_t at = text.find("%u"); at != std::string::npos; at = text.find("%u", at + 1)) {
    const std::string_view digits = std::string_view(text).substr(at + 2, 4);
    if (digits.size() == 4 && std::ranges::all_of(digits, [](char c) { return hex_value(c) >= 0; }))
      return true;
  }
  for (size_t at = 0; at < text.size(); ++at) {
    if (is_path_syntax(text[at]) && !is_control(text[at]) &&
        may_be_parent(std::string_view(text).substr(at + 1)))
      return true;
  }
  return false;
}

// The leading segments of a path that all servers parse in the same way, normalised with folded().
struct Reading {
  std::vector<std::string> segments;
  // Set if servers may parse the rest of the path differently: the unambiguous start of the next segment.
  // Anything may follow it.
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

// PHP's frameworks take "/index.php/admin" for "/admin". nullopt if no script follows the first `known`
// segments.
std::optional<Reading> without_script(Reading reading, size_t known) {
  std::vector<std::string>& segments = reading.segments;
  const auto script =
      std::find_if(segments.begin() + static_cast<ptrdiff_t>(std::min(known, segments.size())),
                   segments.end(), [](const std::string& name) { return name.ends_with(".php"); });
  if (script == segments.end()) return std::nullopt;
  segments.erase(script);
  return reading;
}

// Of two rules with the same path, a public one is kept.
void keep_longest(const LoginRule*& longest, const LoginRule& rule, bool is_open) {
  if (longest == nullptr || longest->path.size() < rule.path.size() + (is_open ? 1 : 0)) longest = &rule;
}

}  // namespace

bool is_from_its_networks(const LoginRule& rule, const RequestFacts& facts) {
  const std::vector<Network>& networks = rule.conditions.networks;
  return networks.empty() || (facts.client && std::ranges::any_of(networks, [&](const Network& network) {
                                return network.contains(*facts.client);
                              }));
}

bool meets_conditions(const LoginRule& rule, const RequestFacts& facts) {
  const std::vector<std::string>& methods = rule.conditions.methods;
  const auto is_listed = [&](const std::string& method) {
    return std::ranges::contains(methods, method) ||
           (method == "HEAD" && std::ranges::contains(methods, "GET"));
  };
  return is_from_its_networks(rule, facts) &&
         (methods.empty() || (!facts.methods.empty() && std::ranges::all_of(facts.methods, is_listed)));
}

PathRules rules_for(const std::vector<LoginRule>& rules, std::string_view uri, const RequestFacts& facts) {
  if (rules.empty()) return {};
  const std::string_view path = uri.substr(0, uri.find('?'));
  const bool may_be_any = !path.starts_with('/') || may_climb(path);
  // Browsers encode blanks and all that isn't ASCII, so these escapes are the exact spelling.
  const std::string exact =
      may_be_any ? "/" : decoded_where(path, [](int byte) { return byte == ' ' || byte >= 0x80; });
  const Reading reading = may_be_any ? Reading{{}, ""} : reading_of(path);
  const auto is_open = [&](const LoginRule& rule) { return rule.is_public && meets_conditions(rule, facts); };
  const auto shares_path = [](const LoginRule& rule, const LoginRule* other) {
    return other != nullptr && rule.path == other->path;
  };

  const LoginRule* certain = nullptr;
  const LoginRule* certain_with_login = nullptr;
  for (const LoginRule& rule : rules) {
    if (!is_within(exact, rule.path)) continue;
    keep_longest(certain, rule, is_open(rule));
    if (!rule.is_public) keep_longest(certain_with_login, rule, false);
  }
  const bool is_certainly_open = certain != nullptr && is_open(*certain);
  const auto least_depth = depth_of(certain != nullptr ? folded(certain->path) : "/");
  const std::optional<Reading> routed = without_script(reading, least_depth.first);
  // A rule for "/index.php" must not hide the one for "/admin" from "/index.php/admin".
  const Reading own = reading_of(certain != nullptr && certain->path != "/" ? certain->path : "");
  const std::optional<Reading> behind_own =
      without_script(own, 0) ? without_script(reading, 0) : std::nullopt;
  PathRules found;
  for (const LoginRule& rule : rules) {
    if (is_open(rule) || (is_certainly_open && shares_path(rule, certain))) continue;
    const std::string loose = folded(rule.path);
    const bool may_apply = depth_of(loose) >= least_depth &&
                           (may_be_within(reading, loose) || (routed && may_be_within(*routed, loose)));
    const bool is_behind_own =
        behind_own && depth_of(loose).first >= least_depth.first && may_be_within(*behind_own, loose);
    if (shares_path(rule, certain) || may_apply || is_behind_own) found.required.push_back(&rule);
  }
  found.is_public = is_certainly_open && found.required.empty();
  for (const LoginRule& rule : rules) {
    if (found.is_public && !rule.is_public && shares_path(rule, certain_with_login))
      found.required.push_back(&rule);
  }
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
