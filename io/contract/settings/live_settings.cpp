#include "io/contract/settings/live_settings.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <variant>

#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/base/values/limits.h"
#include "io/contract/settings/reading.h"

namespace patronus {
namespace {

constexpr std::string_view kVariablePrefix = "PATRONUS_";

void read_heartbeat(Reading& in, LiveSettings& settings) {
  const Duration heartbeat_max = settings.election_timeout / 5;
  settings.heartbeat_interval = std::min<Duration>(std::chrono::seconds(1), heartbeat_max);
  const std::optional<std::string> text = in.given("HEARTBEAT_INTERVAL");
  if (!text) return;
  const std::optional<Duration> heartbeat = in.duration("HEARTBEAT_INTERVAL", "");
  if (!heartbeat) return;
  if (*heartbeat > heartbeat_max || *heartbeat < std::chrono::milliseconds(1)) {
    in.wrong("HEARTBEAT_INTERVAL", *text,
             "is out of range; use 1ms to a fifth of PATRONUS_ELECTION_TIMEOUT, " +
                 format_duration(heartbeat_max));
    return;
  }
  settings.heartbeat_interval = *heartbeat;
}

void read_election(Reading& in, LiveSettings& settings) {
  const std::optional<Duration> election = in.duration("ELECTION_TIMEOUT", "5");
  // Heartbeats are compared with the default timeout if this one is invalid.
  settings.election_timeout = election.value_or(std::chrono::seconds(5));
  if (election && (*election < limits::kElectionTimeoutMin || *election > limits::kElectionTimeoutMax)) {
    in.wrong("ELECTION_TIMEOUT", in.text("ELECTION_TIMEOUT", "5"),
             "is out of range; use " + format_duration(limits::kElectionTimeoutMin) + " to " +
                 format_duration(limits::kElectionTimeoutMax));
    settings.election_timeout = std::chrono::seconds(5);
  }
  read_heartbeat(in, settings);
}

void read_sessions(Reading& in, LiveSettings& settings) {
  settings.session_idle = in.duration("SESSION_IDLE", "2h").value_or(std::chrono::hours(2));
  settings.session_life = in.duration("SESSION_LIFE", "168h").value_or(std::chrono::hours(168));
  if (settings.session_life > std::chrono::hours(24 * 366) ||
      settings.session_life < limits::kSessionIdleMin) {
    in.wrong("SESSION_LIFE", in.text("SESSION_LIFE", "168h"), "is out of range; use 2m to 8784h");
    // Compare the idle time with the default, so that one mistake gives one error.
    settings.session_life = std::chrono::hours(168);
  }
  if (settings.session_idle < limits::kSessionIdleMin || settings.session_idle > settings.session_life) {
    in.wrong("SESSION_IDLE", in.text("SESSION_IDLE", "2h"),
             "is out of range; use 2m to PATRONUS_SESSION_LIFE");
  }
}

void read_proxies(Reading& in, LiveSettings& settings) {
  const std::optional<std::string> text = in.given("TRUSTED_PROXIES");
  if (!text) return;
  std::variant<auth::TrustedProxies, std::string> parsed = auth::TrustedProxies::parse(*text);
  if (const auto* fault = std::get_if<std::string>(&parsed))
    return in.wrong("TRUSTED_PROXIES", *text, *fault);
  settings.trusted_proxies = std::move(std::get<auth::TrustedProxies>(parsed));
  settings.trusted_proxies_text = *text;
}

void read_probes(Reading& in, LiveSettings& settings) {
  const std::optional<Duration> interval = in.duration("PROBE_INTERVAL", "1");
  if (!interval) return;
  if (*interval != Duration{0} &&
      (*interval < limits::kProbeIntervalMin || *interval > limits::kProbeIntervalMax)) {
    in.wrong("PROBE_INTERVAL", in.text("PROBE_INTERVAL", "1"),
             "is out of range; use " + format_duration(limits::kProbeIntervalMin) + " to " +
                 format_duration(limits::kProbeIntervalMax) + ", or 0 for none");
    return;
  }
  settings.probe_interval = *interval;
}

void read_log_level(Reading& in, LiveSettings& settings) {
  constexpr std::array<std::string_view, 4> kLevels{"debug", "info", "warn", "error"};
  settings.log_level = ascii_lower(in.text("LOG_LEVEL", "info"));
  if (settings.log_level == "warning") settings.log_level = "warn";
  if (std::ranges::find(kLevels, settings.log_level) == kLevels.end())
    in.wrong("LOG_LEVEL", in.text("LOG_LEVEL", ""), "is not a level; use debug, info, warn or error");
}

// Settings that are valid only together.
struct SettingGroup {
  std::array<std::string_view, 2> names;
  void (*read)(Reading&, LiveSettings&) = nullptr;
};
constexpr SettingGroup kSettingGroups[] = {
    {{"log_level"}, read_log_level},     {{"session_idle", "session_life"}, read_sessions},
    {{"trusted_proxies"}, read_proxies}, {{"election_timeout", "heartbeat_interval"}, read_election},
    {{"probe_interval"}, read_probes},   {{"public_url", "app_hosts"}, read_applications}};

// A node's error is "PATRONUS_NAME='value' why". The cluster names its settings otherwise.
SettingError as_cluster_error(const std::string& line) {
  const size_t equals = line.find('=');
  SettingError error{setting_name(line.substr(0, equals)), line.substr(equals + 1)};
  for (const auto& [name, text] : texts_of({})) {
    const std::string variable = setting_variable(name);
    if (const size_t at = error.reason.rfind(variable); at != std::string::npos)
      error.reason.replace(at, variable.size(), name);
  }
  return error;
}

// Changes `settings` only if there is no error.
std::vector<SettingError> read_group(const SettingGroup& group, const SettingTexts& texts,
                                     LiveSettings& settings) {
  Sources sources;
  for (const std::string_view name : group.names) {
    if (const auto at = texts.find(name); at != texts.end())
      sources.flags.emplace(setting_variable(name).substr(kVariablePrefix.size()), at->second);
  }
  LoadedConfig loaded;
  Reading in(sources, loaded);
  LiveSettings changed = settings;
  group.read(in, changed);
  if (loaded.errors.empty()) settings = std::move(changed);
  std::vector<SettingError> errors;
  errors.reserve(loaded.errors.size());
  for (const std::string& line : loaded.errors) errors.push_back(as_cluster_error(line));
  return errors;
}

}  // namespace

void read_live_settings(Reading& in, OwnSettings& own) {
  for (const SettingGroup& group : kSettingGroups) group.read(in, own.values);
  for (auto& [name, text] : texts_of(own.values)) {
    // Templates often leave a variable empty. Only the proxies can be set to nothing.
    const bool is_set = in.given(setting_variable(name).substr(kVariablePrefix.size())) &&
                        (!text.empty() || name == "trusted_proxies");
    if (is_set) own.texts.emplace(name, std::move(text));
  }
}

SettingTexts texts_of(const LiveSettings& settings) {
  std::string hosts;
  for (const std::string& host : settings.application_hosts) hosts += (hosts.empty() ? "" : ",") + host;
  return {{"app_hosts", hosts},
          {"election_timeout", spell_duration(settings.election_timeout)},
          {"heartbeat_interval", spell_duration(settings.heartbeat_interval)},
          {"log_level", settings.log_level},
          {"probe_interval", spell_duration(settings.probe_interval)},
          {"public_url", settings.public_url},
          {"session_idle", spell_duration(settings.session_idle)},
          {"session_life", spell_duration(settings.session_life)},
          {"trusted_proxies", settings.trusted_proxies_text}};
}

std::vector<SettingError> check_cluster_settings(SettingTexts& texts) {
  LiveSettings settings;
  std::vector<SettingError> errors;
  for (const SettingGroup& group : kSettingGroups) {
    for (SettingError& error : read_group(group, texts, settings)) errors.push_back(std::move(error));
  }
  if (!errors.empty()) return errors;
  for (auto& [name, text] : texts_of(settings)) {
    if (const auto at = texts.find(name); at != texts.end()) at->second = std::move(text);
  }
  return errors;
}

ResolvedSettings resolve_settings(const OwnSettings& own, const SettingTexts& cluster) {
  ResolvedSettings resolved{own.values, {}};
  SettingTexts texts = own.texts;
  texts.insert(cluster.begin(), cluster.end());
  for (const SettingGroup& group : kSettingGroups) {
    const auto is_clusters = [&](std::string_view name) {
      return cluster.contains(name) && !own.texts.contains(name);
    };
    if (std::ranges::none_of(group.names, is_clusters)) continue;
    const std::vector<SettingError> errors = read_group(group, texts, resolved.values);
    for (const std::string_view name : group.names) {
      if (!errors.empty() && is_clusters(name))
        resolved.ignored.push_back({std::string(name), errors.front().name + " " + errors.front().reason});
    }
  }
  return resolved;
}

std::string setting_name(std::string_view typed) {
  std::string name = ascii_lower(trimmed(typed));
  name.erase(0, name.find_first_not_of('-'));
  std::ranges::replace(name, '-', '_');
  return name.starts_with(ascii_lower(kVariablePrefix)) ? name.substr(kVariablePrefix.size()) : name;
}

std::string setting_variable(std::string_view name) {
  std::string variable(kVariablePrefix);
  for (const char c : name) variable += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return variable;
}

}  // namespace patronus
