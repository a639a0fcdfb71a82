#include "io/services/applications/host_names.h"

#include <algorithm>
#include <string>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/services/applications/login_pages.h"

namespace patronus::api {

std::string_view dashboard_host(const LiveSettings& settings) {
  if (!settings.public_url.starts_with(kHttpsScheme)) return {};
  const std::string_view rest = std::string_view(settings.public_url).substr(kHttpsScheme.size());
  return rest.substr(0, rest.find('/'));
}

const LoginHost* host_named_in(const StateView& state, std::string_view text) {
  state.meter().add(text.size() * limits::kParsedByteWork);
  const std::string lower = ascii_lower(text);
  const Registry& registry = state.registry();
  for (size_t begin = 0; begin < lower.size();) {
    const size_t end =
        std::min(lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_", begin), lower.size());
    std::string_view name = std::string_view(lower).substr(begin, end - begin);
    while (name.ends_with('.')) name.remove_suffix(1);
    begin = end + 1;
    if (name.empty()) continue;
    state.meter().add(4 * limits::kLookedKeyWork);
    if (const LoginHost* found = registry.login_host(name)) return found;
    const std::string with_port = std::string(name) + ":";
    const auto next = registry.hosts().lower_bound(with_port);
    if (next != registry.hosts().end() && next->first.starts_with(with_port))
      return registry.login_host(next->first);
  }
  return nullptr;
}

}  // namespace patronus::api
