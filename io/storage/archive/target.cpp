#include "io/storage/archive/target.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "core/base/text.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/base/values/switch.h"
#include "io/base/values/url.h"
#include "io/storage/archive/limits.h"

namespace patronus::backup {
namespace {

constexpr std::string_view kExamples =
    "file:///var/backups/patronus, s3://bucket/prefix?region=eu-central-1, abs://account@container/prefix or "
    "gcs://bucket/prefix";

struct Scheme {
  std::string_view word;
  TargetKind kind;
};
constexpr Scheme kSchemes[] = {{"file", TargetKind::kFile},
                               {"s3", TargetKind::kS3},
                               {"abs", TargetKind::kAzure},
                               {"gcs", TargetKind::kGcs}};

// Decodes percent-encoding. Nullopt if it is invalid, or if the text has characters that must not get into
// Litestream's configuration: control characters, quotes and backslashes. A dollar sign must be encoded,
// since it is probably a variable that nothing has expanded.
std::optional<std::string> decoded(std::string_view text) {
  std::optional<std::string> out = percent_decoded(text);
  const auto is_forbidden = [](char c) {
    const auto code = static_cast<unsigned char>(c);
    return code < 0x20 || code == 0x7f || c == '"' || c == '\\';
  };
  if (text.find('$') != std::string_view::npos) return std::nullopt;
  if (out && std::any_of(out->begin(), out->end(), is_forbidden)) return std::nullopt;
  return out;
}

std::string encoded(std::string_view text) { return percent_encoded(text, "/:"); }

// No empty segments, '.' or '..'.
bool is_plain_path(std::string_view path) {
  while (true) {
    const size_t slash = path.find('/');
    const std::string_view segment = path.substr(0, slash);
    if (segment.empty() || segment == "." || segment == "..") return false;
    if (slash == std::string_view::npos) return true;
    path.remove_prefix(slash + 1);
  }
}

bool is_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
}

Result<> read_span(std::string_view key, const std::string& value, Duration least, Duration& into) {
  const std::optional<Duration> span = parse_duration(value);
  if (!span || *span < least)
    return Error::invalid(std::string(key) + "=" + value + " is invalid: expected a duration of " +
                          format_duration(least) + " or more, such as 24h");
  into = *span;
  return {};
}

Result<> read_parameter(std::string_view key, const std::string& value, Target& target) {
  const bool is_s3 = target.kind == TargetKind::kS3;
  if (key == "name") {
    if (!is_name(value))
      return Error::invalid("name=" + value +
                            " is not a valid name; use lowercase letters, digits, '-' and '_'");
    target.name = value;
  } else if (key == "retention") {
    return read_span(key, value, std::chrono::minutes(1), target.retention);
  } else if (key == "snapshot-interval") {
    return read_span(key, value, std::chrono::minutes(1), target.snapshot_interval);
  } else if (key == "sync-interval") {
    return read_span(key, value, std::chrono::milliseconds(100), target.sync_interval);
  } else if (key == "endpoint" && target.kind != TargetKind::kFile) {
    if (!value.starts_with("http://") && !value.starts_with("https://"))
      return Error::invalid("endpoint=" + value +
                            " is invalid: expected a URL such as http://127.0.0.1:9000");
    target.endpoint = value;
    while (target.endpoint.ends_with('/')) target.endpoint.pop_back();
  } else if (key == "region" && is_s3) {
    if (!is_name(value))
      return Error::invalid("region=" + value + " is invalid: expected a region such as eu-central-1");
    target.region = value;
  } else if (key == "force-path-style" && is_s3) {
    const std::optional<bool> is_on = parse_switch(value);
    if (!is_on) return Error::invalid("force-path-style must be true or false");
    target.force_path_style = *is_on;
  } else {
    return Error::invalid("unknown parameter " + std::string(key) + " for " +
                          std::string(word_of(target.kind)) + " targets");
  }
  return {};
}

Result<> read_query(std::string_view query, Target& target) {
  std::set<std::string, std::less<>> seen;
  while (!query.empty()) {
    const size_t end = query.find('&');
    const std::string_view pair = query.substr(0, end);
    query = end == std::string_view::npos ? std::string_view() : query.substr(end + 1);
    const size_t equals = pair.find('=');
    const std::string_view key = pair.substr(0, equals);
    const std::optional<std::string> value =
        equals == std::string_view::npos ? std::nullopt : decoded(pair.substr(equals + 1));
    if (!value)
      return Error::invalid("'" + std::string(pair) + "' is not a valid parameter; expected name=value");
    if (!seen.emplace(key).second) return Error::invalid(std::string(key) + " is specified more than once");
    TRY(read_parameter(key, *value, target));
  }
  return {};
}

Result<> read_place(std::string_view place, Target& target) {
  const std::optional<std::string> plain = decoded(place);
  if (!plain)
    return Error::invalid("the URL contains invalid characters; write a literal dollar sign as %24");
  const size_t slash = plain->find('/');
  std::string host = plain->substr(0, slash);
  std::string path = slash == std::string::npos ? "" : plain->substr(slash + 1);
  while (path.ends_with('/')) path.pop_back();
  if (!path.empty() && !is_plain_path(path))
    return Error::invalid("the path contains an empty, '.' or '..' segment");
  if (target.kind == TargetKind::kFile) {
    if (!host.empty() || path.empty())
      return Error::invalid("expected an absolute path, such as file:///var/backups/patronus");
    target.path = "/" + path;
    return {};
  }
  const size_t at = host.find('@');
  if (target.kind == TargetKind::kAzure) {
    if (at == std::string::npos || at == 0)
      return Error::invalid("missing account name; expected abs://account@container/prefix");
    target.account = host.substr(0, at);
    host.erase(0, at + 1);
    if (target.account.find(':') != std::string::npos)
      return Error::invalid("the URL must not contain a key; use LITESTREAM_AZURE_ACCOUNT_KEY");
  } else if (at != std::string::npos) {
    return Error::invalid(
        "the URL must not contain credentials; use LITESTREAM_ACCESS_KEY_ID and "
        "LITESTREAM_SECRET_ACCESS_KEY");
  }
  if (host.empty() || host.find_first_of("@: ") != std::string::npos)
    return Error::invalid("missing or invalid bucket name");
  target.bucket = host;
  target.path = path;
  return {};
}

std::string span_parameter(std::string_view key, Duration value, Duration usual) {
  return value == usual ? "" : "&" + std::string(key) + "=" + format_duration(value);
}

}  // namespace

std::string_view word_of(TargetKind kind) {
  for (const Scheme& scheme : kSchemes) {
    if (scheme.kind == kind) return scheme.word;
  }
  return "";
}

std::string Target::url() const {
  std::string text = std::string(word_of(kind)) + "://";
  if (kind == TargetKind::kAzure) text += encoded(account) + "@";
  text += encoded(bucket);
  if (!path.empty()) text += (path.starts_with('/') ? "" : "/") + encoded(path);
  std::string query;
  if (name != word_of(kind)) query += "&name=" + name;
  if (!endpoint.empty()) query += "&endpoint=" + encoded(endpoint);
  if (!region.empty()) query += "&region=" + region;
  if (force_path_style) query += *force_path_style ? "&force-path-style=true" : "&force-path-style=false";
  query += span_parameter("retention", retention, limits::kBackupRetention);
  query += span_parameter("snapshot-interval", snapshot_interval, limits::kBackupSnapshotInterval);
  query += span_parameter("sync-interval", sync_interval, limits::kBackupSyncInterval);
  if (!query.empty()) query.front() = '?';
  return text + query;
}

std::string Target::place() const {
  return std::string(word_of(kind)) + " " + account + " " + endpoint + " " + bucket + " " + path;
}

std::optional<std::string> parameter_in(std::string_view url, std::string_view key) {
  const size_t mark = url.find('?');
  if (mark == std::string_view::npos) return std::nullopt;
  const std::string query = "&" + std::string(url.substr(mark + 1));
  const size_t at = query.find("&" + std::string(key) + "=");
  if (at == std::string::npos) return std::nullopt;
  const size_t begin = at + key.size() + 2;
  return query.substr(begin, query.find('&', begin) - begin);
}

Result<Target> parse_target(std::string_view url) {
  // Errors don't show the whole URL, since it may contain a secret.
  const Url parts(url);
  const std::string_view word = parts.scheme;
  const auto* scheme = std::find_if(std::begin(kSchemes), std::end(kSchemes),
                                    [&](const Scheme& one) { return one.word == word; });
  if (scheme == std::end(kSchemes))
    return Error::invalid("'" + std::string(word.empty() ? url.substr(0, 40) : word) +
                          "' is not a valid backup target; use " + std::string(kExamples));
  Target target;
  target.kind = scheme->kind;
  target.name = scheme->word;
  target.retention = limits::kBackupRetention;
  target.snapshot_interval = limits::kBackupSnapshotInterval;
  target.sync_interval = limits::kBackupSyncInterval;
  const std::string rest = parts.without_scheme();
  const size_t mark = rest.find('?');
  Result<> done = url.size() > limits::kBackupTargetBytesMax ? Error::invalid("the URL is too long")
                                                             : read_place(rest.substr(0, mark), target);
  if (done.ok() && mark != std::string_view::npos) done = read_query(rest.substr(mark + 1), target);
  if (!done.ok()) return done.error().prefixed("invalid " + std::string(word) + ":// backup target: ");
  return target;
}

Result<std::vector<Target>> parse_targets(std::string_view text) {
  std::vector<Target> targets;
  std::set<std::string> names;
  std::set<std::string> places;
  for (const std::string& url : list_items(text)) {
    Target target = TRY(parse_target(url));
    if (targets.size() == limits::kBackupTargetsMax)
      return Error::invalid("at most " + std::to_string(limits::kBackupTargetsMax) +
                            " backup targets are allowed");
    if (target.name == word_of(target.kind)) {
      for (int n = 2; names.contains(target.name); ++n)
        target.name = std::string(word_of(target.kind)) + "-" + std::to_string(n);
    }
    if (!names.insert(target.name).second)
      return Error::invalid("two backup targets are named " + target.name);
    if (!places.insert(target.place()).second)
      return Error::invalid("two backup targets point to the same location: " + target.url());
    targets.push_back(std::move(target));
  }
  if (targets.empty()) return Error::invalid("no backup target specified; use " + std::string(kExamples));
  return targets;
}

std::string joined_urls(const std::vector<Target>& targets) { return join(targets, ",", &Target::url); }

std::string path_below(const Target& target, std::string_view more) {
  return target.path.empty() ? std::string(more) : target.path + "/" + std::string(more);
}

std::string node_path(const ClusterId& cluster, const NodeId& node) { return cluster.hex() + "/" + node; }

std::optional<ClusterId> parse_cluster_id(std::string_view text) {
  if (text.size() != 32) return std::nullopt;
  ClusterId id;
  for (size_t i = 0; i < 32; ++i) {
    const int digit = hex_value(text[i]);
    if (digit < 0 || (text[i] >= 'A' && text[i] <= 'F')) return std::nullopt;
    id.words[i / 16] = (id.words[i / 16] << 4U) | static_cast<uint64_t>(digit);
  }
  if (!id) return std::nullopt;
  return id;
}

Result<Source> parse_source(std::string_view url) {
  Source source{TRY(parse_target(url)), std::nullopt};
  std::string& path = source.target.path;
  const size_t slash = path.rfind('/');
  source.cluster = parse_cluster_id(slash == std::string::npos ? path : path.substr(slash + 1));
  if (!source.cluster) return source;
  path.erase(slash == std::string::npos ? 0 : slash);
  if (source.target.kind == TargetKind::kFile && path.empty()) path = "/";
  return source;
}

}  // namespace patronus::backup
