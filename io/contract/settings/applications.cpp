// Reads which other applications users log in to through this program.
#include <algorithm>
#include <optional>

#include "core/base/text.h"
#include "core/base/types.h"
#include "io/base/text.h"
#include "io/base/values/address.h"
#include "io/base/values/limits.h"
#include "io/contract/settings/live_settings.h"

namespace patronus {
namespace {

constexpr std::string_view kHttps = "https://";

// The URL without a slash at the end; nullopt if it is invalid.
std::optional<std::string> checked_url(std::string_view text) {
  if (!text.starts_with(kHttps)) return std::nullopt;
  text.remove_prefix(kHttps.size());
  const size_t slash = std::min(text.find('/'), text.size());
  const std::optional<std::string> host = host_in_url(text.substr(0, slash));
  std::string_view path = text.substr(slash);
  while (path.ends_with('/')) path.remove_suffix(1);
  if (!host || !is_alphanumeric(path, "/-._~")) return std::nullopt;
  return std::string(kHttps) + *host + std::string(path);
}

}  // namespace

SettingMember LiveSettings::url() {
  const auto read = [this](const std::string& text) {
    const std::optional<std::string> checked = checked_url(text);
    // The hosts don't miss a wrong one, so that one mistake gives one error.
    public_url = checked.value_or(text);
    return text.empty() || checked
               ? ""
               : "is not a valid dashboard URL; expected a URL such as https://dashboard.example.org";
  };
  return {.value = public_url, .read = read};
}

SettingMember LiveSettings::hosts() {
  const std::string range = "up to " + std::to_string(limits::kApplicationHostsMax);
  const auto read = [this, range](const std::string& text) -> std::string {
    application_hosts.clear();
    const std::vector<std::string> items = list_items(text);
    for (const std::string& one : items) {
      if (const std::optional<std::string> host = host_in_url(one)) application_hosts.push_back(*host);
    }
    if (application_hosts.size() != items.size() || items.size() > limits::kApplicationHostsMax)
      return "is not a valid host list; expected " + range +
             " comma-separated hosts without https://, for example app.example.org, wiki.example.org:8443";
    if (text.empty() || !public_url.empty()) return "";
    return "requires the URL of the login page; set PATRONUS_PUBLIC_URL, for example to "
           "https://dashboard.example.org";
  };
  return {join(application_hosts, ","), range, read};
}

}  // namespace patronus
