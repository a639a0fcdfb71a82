// The settings for single sign-on, for administrators.
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "io/base/json/writer.h"
#include "io/base/text.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/accounts/sso.h"
#include "io/node/operations/body.h"
#include "io/node/operations/objects.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/oidc/limits.h"
#include "io/services/accounts/provider.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

Step present_provider(const AccountService& node) {
  const std::optional<ProviderSetup> setup = provider_setup(node.state);
  if (!setup)
    return Problem::not_found("no_provider",
                              "no identity provider is configured; see patronusctl sso set --help");
  const std::string& site = node.logins.settings().public_url;
  std::string body;
  json::Writer out(body);
  oidc::write_settings(out.begin_object(), setup->settings);
  out.field("has_client_secret", !setup->wrapped_secret.empty());
  json::text_or_null(out, "redirect_uri", site.empty() ? "" : site + std::string(kCallbackPath));
  json::text_or_null(out, "logout_uri", site.empty() ? "" : site + std::string(kLogoutPath));
  out.field("mod_revision", setup->revision.value).finish();
  return object_response(200, std::move(body), setup->revision);
}

// Applies the request to `setup`. `names` receives the names of the fields in the request, for the audit log.
void read_provider_change(AccountService& node, json::Fields& in, ProviderSetup& setup, std::string& names) {
  const std::string issuer = setup.settings.issuer;
  oidc::read_settings(in, setup.settings);
  for (const std::string& rule : setup.settings.copied_groups) {
    if (const auto error = group_name_fault(oidc::copied_group(rule).here))
      in.error("copied_groups",
               "contains '" + rule + "', but " + *error + "; use GROUP=NAME to map it to another name");
  }
  const Object& table = contract::table_of<contract::SsoChange>();
  for (const Object* fields : {table.base, &table}) {
    for (const Field& field : fields->fields) {
      if (in.has(field.name)) names += (names.empty() ? "" : ", ") + std::string(field.name);
    }
  }
  const auto secret = in.optional_string("client_secret", {.bytes_max = limits::kClientSecretBytesMax});
  if (in.has("client_secret")) {
    setup.wrapped_secret = wrap_client_secret(trimmed(secret.value_or("")), node.crypto);
  } else if (issuer != setup.settings.issuer && !setup.wrapped_secret.empty()) {
    in.error("client_secret", "is required: the stored secret is never sent to a different issuer");
  }
}

// The local groups that are synchronised from the provider under the current settings, but not under
// `desired`.
std::set<std::string> groups_given_up(const StateView& store, const oidc::Settings& desired) {
  std::set<std::string> names;
  const ProviderSetup present = provider_setup(store).value_or(ProviderSetup{});
  for (const std::string& rule : present.settings.copied_groups) names.insert(oidc::copied_group(rule).here);
  for (const std::string& rule : desired.copied_groups) names.erase(oidc::copied_group(rule).here);
  return names;
}

// Removes all single sign-on users from these groups, because logins no longer update them.
Step leave_groups(AccountService& node, const Caller& caller, const std::set<std::string>& names,
                  const std::function<Step()>& then) {
  const StateView& store = node.state;
  for (const std::string& name : names) {
    const Group* present = store.registry().group(name);
    Group group = present == nullptr ? Group{} : *present;
    store.meter().add(group.users.size() * limits::kRedisFindWork);
    const auto is_providers = [&](const std::string& id) {
      const User* user = store.accounts().user(id);
      return user != nullptr && user->login.provider;
    };
    if (std::erase_if(group.users, is_providers) == 0) continue;
    return Write{write_by(caller, settings_batch(kGroupNamespace, name, serialized(group),
                                                 revision_of_key(store, kGroupNamespace, name))),
                 [&node, caller, names, then](const WriteResult& result, Now) -> Step {
                   if (result.outcome != Outcome::kOk && result.outcome != Outcome::kCompareFailed)
                     return write_problem(result);
                   return leave_groups(node, caller, names, then);
                 }};
  }
  return then();
}

// Cleans up the groups before the write, so that a failed request can be retried, and again after it, to
// cover logins in between. Idempotency-Key is not supported, because it would put a hash of the client secret
// into the Raft log.
Step write_provider(AccountService& node, const Caller& caller, const oidc::Settings& desired,
                    const BatchOp& op, const std::function<Step()>& respond) {
  const std::set<std::string> groups = groups_given_up(node.state, desired);
  const auto written = [&node, caller, groups, respond](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kCompareFailed)
      return Problem::conflict("changed_meanwhile", "the settings were modified concurrently");
    if (result.outcome != Outcome::kOk) return write_problem(result);
    return leave_groups(node, caller, groups, respond);
  };
  return leave_groups(node, caller, groups,
                      [caller, op, written] { return Write{write_by(caller, op), written}; });
}

Step change_provider(AccountService& node, Call& call, Now) {
  if (node.crypto.lacks_active())
    return Problem::unavailable("no_signing_key", "node " + node.self + " does not have the cluster secret");
  ProviderSetup setup = provider_setup(node.state).value_or(ProviderSetup{});
  std::string names;
  const auto read = [&](json::Fields& in) { read_provider_change(node, in, setup, names); };
  constexpr BodyLimits kMost{limits::kProviderSettingsBytesMax / 2, 8 * limits::kProviderListMax};
  if (contract::Nothing none; auto problem = read_into(none, call, read, kMost)) return std::move(*problem);
  const BatchOp op = provider_batch(setup, std::move(names));
  if (op.then.front().value.size() > limits::kProviderSettingsBytesMax)
    return Problem::too_large("body_too_large",
                              "the settings would exceed the size limit; specify fewer groups");
  return write_provider(node, *call.caller, setup.settings, op, [&node] { return present_provider(node); });
}

Step remove_provider(AccountService& node, Call& call, Now) {
  if (!provider_setup(node.state)) return no_content();
  return write_provider(node, *call.caller, {},
                        settings_batch(kConfigNamespace, std::string(kProviderKey), {}, {}), no_content);
}

const Operation kProviderSettingsOperations[] = {
    {.route = contract::kGetSso,
     .id = "ssoSettings",
     .summary = "Get the OpenID Connect provider settings",
     .results = {{200, "The settings.", {kEtag}}},
     .errors = {404},
     .handler = +[](AccountService& node, Call&, Now) { return present_provider(node); }},
    {.route = contract::kChangeSso,
     .id = "changeSsoSettings",
     .summary =
         "Set or update the provider settings; omitted fields are unchanged, and null restores the default",
     .body = {.schema = object<contract::SsoChange>(), .is_large = true},
     .results = {{200, "The settings.", {kEtag}}},
     .errors = {409},
     .handler = change_provider},
    {.route = contract::kRemoveSso,
     .id = "removeSsoSettings",
     .summary = "Remove the provider settings, and revoke the sessions and personal tokens of its users",
     .results = {{204, "Removed."}},
     .handler = remove_provider},
};

}  // namespace

std::span<const Operation> provider_settings_operations() { return kProviderSettingsOperations; }

}  // namespace patronus::api
