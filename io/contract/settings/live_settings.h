// The settings that a node can change while it runs. The cluster may set each of them for all nodes; a value
// that is set on a node wins there.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/protocols/auth/remote.h"

namespace patronus {

struct LiveSettings {
  Duration election_timeout = std::chrono::seconds(5);
  Duration heartbeat_interval = std::chrono::seconds(1);
  Duration probe_interval = std::chrono::seconds(1);  // 0: no probes
  Duration session_idle = std::chrono::hours(2);
  Duration session_life = std::chrono::hours(7 * 24);
  auth::TrustedProxies trusted_proxies;
  std::string trusted_proxies_text = "127.0.0.1, ::1";
  std::string log_level = "info";
  std::string public_url;  // where browsers find the dashboard: https://host, without a slash at the end
  // Other applications that users log in to, as in a URL: in lower case, with the port unless it is 443.
  std::vector<std::string> application_hosts;
};

// By the name that a setting has in the cluster: its variable in lower case, without the prefix.
using SettingTexts = std::map<std::string, std::string, std::less<>>;

// What a node's flags, environment and file say.
struct OwnSettings {
  LiveSettings values;  // with the defaults for those that aren't set
  SettingTexts texts;   // of those that are set, as texts_of() writes them
};

// All of them, in a spelling that reads back the same.
[[nodiscard]] SettingTexts texts_of(const LiveSettings& settings);

struct SettingError {
  std::string name;
  std::string reason;  // begins with the value
};
// Checks the values that the cluster would have, and brings them into the spelling of texts_of(). Other names
// than those of live settings are left alone.
[[nodiscard]] std::vector<SettingError> check_cluster_settings(SettingTexts& texts);

struct ResolvedSettings {
  LiveSettings values;
  // The cluster's settings that this node can't use, since they don't fit those that it has itself.
  std::vector<SettingError> ignored;
};
[[nodiscard]] ResolvedSettings resolve_settings(const OwnSettings& own, const SettingTexts& cluster);

// "app_hosts" for "PATRONUS_APP_HOSTS", "--app-hosts" and the like.
[[nodiscard]] std::string setting_name(std::string_view typed);
// "PATRONUS_APP_HOSTS" for "app_hosts".
[[nodiscard]] std::string setting_variable(std::string_view name);

}  // namespace patronus
