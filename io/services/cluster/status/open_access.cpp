#include "io/services/cluster/status/open_access.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "io/contract/limits.h"
#include "io/node/operations/group_names.h"
#include "io/services/accounts/tokens.h"
#include "io/services/applications/exposure.h"

namespace patronus::api {
namespace {

constexpr size_t kListedMax = limits::kNamespacesInStatusMax;

std::vector<contract::UnconfirmedToken> unconfirmed_tokens(const StateView& store) {
  const Registry& registry = store.registry();
  std::vector<contract::UnconfirmedToken> found;
  for (const auto& [id, token] : registry.tokens()) {
    if (found.size() == kListedMax) break;
    store.meter().add(limits::kRedisFindWork);
    std::string reason = confirmation_reason(store, id, token);
    if (reason.empty()) continue;
    const std::string_view name = registry.application_of(token);
    found.push_back(
        {id, token.name, std::move(reason), std::string(registry.application(name) != nullptr ? name : "")});
  }
  return found;
}

std::vector<contract::MissingGroup> missing_groups(const StateView& store) {
  std::vector<contract::MissingGroup> found;
  std::map<std::string, bool, std::less<>> is_unknown;
  const auto look_at = [&](const std::string& group, const std::string& kind, const std::string& first,
                           const std::string& second) {
    store.meter().add(limits::kLookedKeyWork);
    if (found.size() == kListedMax) return;
    const auto [known, is_new] = is_unknown.try_emplace(group);
    if (is_new) known->second = unknown_group(store, group).has_value();
    if (known->second) found.push_back({group, kind + first + second});
  };
  for (const auto& [name, application] : store.registry().applications()) {
    for (const LoginHost& host : application.hosts) {
      for (const LoginRule& rule : host.rules) {
        for (const std::string& group : rule.groups)
          look_at(group, "the login rule for ", host.host, rule.path);
      }
    }
  }
  for (const auto& [ns, settings] : store.registry().configured()) {
    for (const Grant& grant : settings.grants) {
      if (grant.kind == Grantee::kGroup) look_at(grant.name, "a grant of namespace ", ns, "");
    }
  }
  return found;
}

}  // namespace

std::optional<contract::OpenAccess> open_access_in(const StateView& store, const BundledService& bundled) {
  contract::OpenAccess open{
      unconfirmed_tokens(store), {}, missing_groups(store), bundled.unencrypted_traffic(kListedMax)};
  for (const auto& [name, application] : store.registry().applications()) {
    if (open.rules.size() >= kListedMax) break;
    std::ranges::move(wider_rules_of(store, name, application), std::back_inserter(open.rules));
  }
  open.rules.resize(std::min(open.rules.size(), kListedMax));
  const bool is_closed =
      open.tokens.empty() && open.rules.empty() && open.groups.empty() && open.unencrypted.empty();
  return is_closed ? std::nullopt : std::optional(std::move(open));
}

}  // namespace patronus::api
