// Reads which other applications users log in to through this program.
#include <algorithm>
#include <variant>

#include "io/base/text.h"
#include "io/base/values/limits.h"
#include "io/contract/settings/reading.h"
#include "io/protocols/http/syntax.h"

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
  const bool is_plain = std::all_of(path.begin(), path.end(), [](char c) {
    return http::is_alphanumeric(c) || c == '/' || c == '-' || c == '.' || c == '_' || c == '~';
  });
  if (!host || !is_plain) return std::nullopt;
  return std::string(kHttps) + *host + std::string(path);
}

}  // namespace

void read_applications(Reading& in, LiveSettings& config) {
  const std::string url = in.text("PUBLIC_URL", "");
  const std::optional<std::string> checked = checked_url(url);
  if (!url.empty() && !checked)
    in.wrong("PUBLIC_URL", url, "is not the dashboard's URL; use for example https://dashboard.example.org");
  config.public_url = checked.value_or("");
  const std::string text = in.text("APP_HOSTS", "");
  config.application_hosts.clear();
  if (text.empty()) return;
  const std::vector<std::string> items = list_items(text);
  for (const std::string& one : items) {
    if (const std::optional<std::string> host = host_in_url(one)) config.application_hosts.push_back(*host);
  }
  const size_t listed = items.size();
  if (config.application_hosts.size() != listed || listed > limits::kApplicationHostsMax) {
    in.wrong("APP_HOSTS", text,
             "is not a list of hosts; use up to " + std::to_string(limits::kApplicationHostsMax) +
                 " with commas, without https://, for example app.example.org, wiki.example.org:8443");
  } else if (url.empty()) {
    in.wrong("APP_HOSTS", text,
             "needs the address of the login page too; set PATRONUS_PUBLIC_URL, for example to "
             "https://dashboard.example.org");
  }
}

}  // namespace patronus
