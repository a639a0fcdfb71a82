// patronusctl sso: logins at an OpenID Connect provider.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/text.h"
#include "io/base/small_file.h"
#include "io/base/values/duration.h"
#include "io/contract/accounts/sso.h"
#include "io/contract/settings/cluster_config.h"
#include "io/programs/patronusctl/base/environment.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::ctl {
namespace {

using contract::SsoChange;
using SsoTextMember = contract::SsoText SsoChange::*;
using SsoListMember = contract::SsoList SsoChange::*;
using SsoSwitchMember = contract::SsoSwitch SsoChange::*;

struct SsoOption {
  const char* flag;
  std::variant<SsoTextMember, SsoListMember, SsoSwitchMember, contract::SsoSeconds SsoChange::*> member;
  const char* help;

  [[nodiscard]] bool is(decltype(member) other) const { return member == other; }
  [[nodiscard]] bool names_file() const { return is(&SsoChange::client_secret) || is(&SsoChange::ca); }
  [[nodiscard]] bool is_in(const SsoChange& change) const {
    return std::visit([&](auto field) { return (change.*field).has_value(); }, member);
  }
};
constexpr SsoOption kSsoOptions[] = {
    {"--issuer", &SsoChange::issuer, "the provider's URL, such as https://accounts.google.com"},
    {"--client-id", &SsoChange::client_id, "client ID of the application registered with the provider"},
    {"--client-secret-file", &SsoChange::client_secret,
     "file containing the client secret [PATRONUS_CLIENT_SECRET, or prompt]"},
    {"--admin-group", &SsoChange::admin_groups, "provider group that grants the admin role; may be repeated"},
    {"--operator-group", &SsoChange::operator_groups, "provider group that grants the operator role"},
    {"--viewer-group", &SsoChange::viewer_groups, "provider group that grants the viewer role"},
    {"--member-group", &SsoChange::member_groups, "provider group that grants the member role"},
    {"--copy-group", &SsoChange::copied_groups,
     "GROUP or GROUP=NAME: sync this provider group for use in grants and applications; may be repeated"},
    {"--email-claim", &SsoChange::email_claim, "claim containing the email address, such as upn [email]"},
    {"--groups-claim", &SsoChange::groups_claim, "claim containing the user's groups [groups]"},
    {"--domain", &SsoChange::domains, "allow accounts verified for this domain; may be repeated"},
    {"--admit-all", &SsoChange::admit_all, "allow anyone who has an account with the provider"},
    {"--default-role", &SsoChange::default_role,
     "initial role for users whose groups grant no role [member]"},
    {"--accept-unverified-email", &SsoChange::accept_unverified_email,
     "accept email addresses that the provider reports as unverified"},
    {"--max-age", &SsoChange::max_age_seconds,
     "how long sessions and personal tokens work after a login at the provider [12h]"},
    {"--name", &SsoChange::name, "provider name shown on the login page [the issuer's host]"},
    {"--scopes", &SsoChange::scopes,
     "scopes to request [openid email profile, and groups if needed and offered]"},
    {"--secret-in-body", &SsoChange::secret_in_body,
     "send the client secret in the request body (client_secret_post)"},
    {"--provider-ca", &SsoChange::ca, "certificate file of the provider's private CA [system CAs]"},
    {"--proxy", &SsoChange::proxy, "proxy URL for requests to the provider [each node's https_proxy]"}};

struct SsoOptions {
  struct Value {
    std::optional<std::string> text;
    std::vector<std::string> list;
    std::optional<bool> is_on;
  };
  std::map<std::string, Value> values;  // by flag
  std::string public_url;
  bool has_no_secret = false;
  std::vector<std::string> unset;
};

std::string name_of_setting(const SsoOption& option) {
  const std::string name = std::string(option.flag).substr(2);
  return name.substr(0, name.find("-file"));
}

std::string shown_setting(const SsoOption& option, const contract::SsoSettings& settings) {
  if (option.is(&SsoChange::client_secret)) return settings.has_client_secret ? "set" : "none";
  if (option.is(&SsoChange::max_age_seconds))
    return spell_duration(std::chrono::seconds(settings.max_age_seconds.value_or(0).value_or(0)));
  const SsoChange values{static_cast<const contract::SsoFields&>(settings)};
  if (const auto* on = std::get_if<SsoSwitchMember>(&option.member))
    return values.*(*on) == true ? "true" : "-";
  const std::string text = std::visit([&](auto member) { return shown(values.*member); }, option.member);
  return option.names_file() && text != "-" ? "set" : text;
}

int print_sso(const Cluster& cluster, const Answer<contract::SsoSettings>& settings) {
  Rows rows;
  for (const SsoOption& option : kSsoOptions) {
    if (const std::string text = shown_setting(option, *settings); text != "-")
      rows.emplace_back(name_of_setting(option), text);
  }
  rows.emplace_back("redirect URI", shown(settings->redirect_uri));
  rows.emplace_back("logout URI", shown(settings->logout_uri));
  tell_rows(cluster, settings, rows);
  flush_output();
  if (!cluster.printer().is_json() && settings->redirect_uri.empty())
    print_warning(
        "single sign-on is unavailable until you set the dashboard URL with sso set --public-url "
        "https://HOST");
  return kOk;
}

int show_sso(Cluster& cluster) { return print_sso(cluster, call(cluster, to(contract::kGetSso))); }

void take_sso_option(SsoChange& change, const SsoOption& option, const SsoOptions::Value& value) {
  if (!value.list.empty()) change.*std::get<SsoListMember>(option.member) = value.list;
  if (value.is_on) change.*std::get<SsoSwitchMember>(option.member) = *value.is_on;
  if (!value.text) return;
  if (option.is(&SsoChange::max_age_seconds)) {
    const int64_t seconds = in_ms(parse_duration(*value.text).value_or(Duration{0})) / 1000;
    if (seconds < limits::kProviderSessionSecondsMin || seconds > limits::kProviderSessionSecondsMax)
      throw Stop{kUsage, "--max-age must be a duration between 2m and 30d, such as 8h"};
    change.max_age_seconds = seconds;
    return;
  }
  change.*std::get<SsoTextMember>(option.member) =
      option.names_file() ? or_stop(read_text_file(*value.text, limits::kProviderAuthoritiesBytesMax),
                                    std::string(option.flag) + " " + *value.text + ": ", kUsage)
                          : *value.text;
}

// Takes the client secret from PATRONUS_CLIENT_SECRET, or prompts for it if the issuer or the client id
// changes.
void ask_for_client_secret(SsoChange& change) {
  const std::string variable = variable_or_empty("PATRONUS_CLIENT_SECRET");
  if (variable.empty() && !change.client_id && !change.issuer) return;
  const std::optional<std::string> secret =
      !variable.empty() ? std::optional(variable) : read_at_terminal("client secret (leave empty for none)");
  if (!secret)
    throw Stop{kUsage,
               "cannot prompt for the client secret without a terminal; use --client-secret-file or "
               "--no-client-secret"};
  change.client_secret = *secret;
}

// The flag that sets this API field, so that an error names what the user has typed.
std::string flag_of_sso_field(const std::string& name) {
  const auto named = contract::from_json<SsoChange>(picojson::value(picojson::object{{name, {}}}));
  const auto* option =
      std::ranges::find_if(kSsoOptions, [&](const SsoOption& setting) { return setting.is_in(named); });
  return option == std::end(kSsoOptions) ? name : option->flag;
}

Answer<contract::SsoSettings> change_sso(Cluster& cluster, const SsoChange& change) {
  auto reply = attempt(cluster, to(contract::kChangeSso).with(change).repeatable());
  if (is_success(reply)) return reply;
  const contract::Problem problem = problem_of(reply);
  for (const auto& [field, reason] : problem.errors) print_error(flag_of_sso_field(field) + " " + reason);
  throw Stop{problem.errors.empty() ? explain(reply) : kError};
}

// Asks for a confirmation if the issuer changes and admission rules stay: at another provider, the same rules
// may admit strangers.
bool may_change_issuer(Cluster& cluster, const SsoChange& change) {
  const auto present = attempt(cluster, to(contract::kGetSso));
  if (!present->issuer || present->issuer == change.issuer) return true;
  std::vector<std::string> rules;
  for (const SsoOption& option : kSsoOptions) {
    const bool admits =
        std::holds_alternative<SsoListMember>(option.member) || option.is(&SsoChange::admit_all);
    const std::string text = shown_setting(option, *present);
    if (admits && !option.is_in(change) && text != "-") rules.push_back(name_of_setting(option) + " " + text);
  }
  return rules.empty() ||
         may_go_on(cluster, "allow accounts from " + **change.issuer + " under the rules configured for " +
                                shown(present->issuer) + " (" + join(rules, "; ") + ")");
}

// The local names of the groups that are synced from the provider.
std::vector<std::string> groups_copied_by(const contract::SsoFields& settings) {
  auto groups = settings.copied_groups.value_or(std::nullopt).value_or(std::vector<std::string>());
  for (std::string& rule : groups) rule.erase(0, rule.rfind('=') + 1);
  return groups;
}

// Asks for a confirmation if groups would no longer be synced: --copy-group replaces the whole list.
bool may_stop_copying(Cluster& cluster, const SsoChange& change) {
  if (!change.copied_groups) return true;
  std::vector<std::string> left = groups_copied_by(attempt(cluster, to(contract::kGetSso)).result);
  for (const std::string& kept : groups_copied_by(change)) std::erase(left, kept);
  return left.empty() || may_go_on(cluster, "remove the provider's users from these groups: " + shown(left));
}

int set_sso(Cluster& cluster, const SsoOptions& options) {
  SsoChange change;
  if (options.has_no_secret) change.client_secret = "";
  for (const SsoOption& option : kSsoOptions) take_sso_option(change, option, options.values.at(option.flag));
  if (!change.client_secret) ask_for_client_secret(change);
  const bool changes = contract::to_json(change) != "{}";
  if (!changes && options.public_url.empty()) throw Stop{kUsage, "no settings specified; see sso set --help"};
  if (change.issuer && !may_change_issuer(cluster, change)) return kUsage;
  if (!may_stop_copying(cluster, change)) return kUsage;
  if (changes) change_sso(cluster, change);
  for (const std::string& group : groups_copied_by(change)) print_grants_of_group(cluster, group);
  if (!options.public_url.empty()) {
    contract::ConfigChange config;
    config.set("public_url", options.public_url);
    call(cluster, to(contract::kChangeConfig).with(config).repeatable());
  }
  return show_sso(cluster);
}

int unset_sso(Cluster& cluster, const SsoOptions& options) {
  SsoChange change;
  for (const SsoOption& option : kSsoOptions) {
    if (std::ranges::contains(options.unset, name_of_setting(option)))
      std::visit([&](auto member) { (change.*member).emplace(std::nullopt); }, option.member);
  }
  return may_stop_copying(cluster, change) ? print_sso(cluster, change_sso(cluster, change)) : kUsage;
}

// Tests from every node, since each node has its own network path to the provider. Nodes with the same result
// share an output line.
int test_sso(Cluster& cluster) {
  const auto status = call(cluster, to(contract::kGetStatus));
  std::vector<std::string> nodes;
  for (const contract::NodeView& node : status->nodes) {
    if (node.healthy) {
      nodes.push_back(node.id);
    } else {
      print_warning("skipped node " + node.id + " because it is down");
    }
  }
  if (nodes.empty()) nodes.emplace_back();
  picojson::array results;
  Table rows;
  bool is_ok = true;
  for (const std::string& node : nodes) {
    const auto result = call(cluster, to(contract::kTestSso).query("node", node).repeatable());
    results.push_back(json_of(result));
    is_ok = is_ok && result->ok;
    for (const contract::ProviderCheck& check : result->checks) {
      const std::vector<std::string> row{check.name, check.result, check.detail};
      auto same = std::ranges::find_if(
          rows, [&](const auto& existing) { return std::equal(row.begin(), row.end(), existing.begin()); });
      if (same == rows.end()) same = rows.insert(same, {row[0], row[1], row[2], ""});
      same->back() += (same->back().empty() ? "" : ", ") + result->node;
    }
  }
  const picojson::object all{{"ok", picojson::value(is_ok)}, {"nodes", picojson::value(results)}};
  Rows lines;
  for (const auto& row : rows) lines.emplace_back(row[1], row[0] + " (" + row[3] + "): " + row[2]);
  cluster.printer().result(picojson::value(all).serialize(), [&] { print_rows(lines); });
  return is_ok ? kOk : kError;
}

int remove_sso(Cluster& cluster) {
  if (!may_go_on(cluster, "remove the provider and prevent its users from logging in again")) return kUsage;
  call(cluster, to(contract::kRemoveSso).repeatable());
  return print_done(cluster, "deleted",
                    "removed the provider, and revoked the sessions and personal tokens of its users");
}

}  // namespace

void add_sso_commands(const Verb& top) {
  auto& options = top.keep<SsoOptions>();
  const Verb sso =
      top.group("sso", "Configure single sign-on with an OpenID Connect provider (administrators only).");
  const Verb set =
      sso.add("set", "Configure the provider, or update the specified settings.", {set_sso, options});
  const std::string names = join(kSsoOptions, " ", name_of_setting);
  for (const SsoOption& option : kSsoOptions) {
    SsoOptions::Value& value = options.values[option.flag];
    set.with({std::holds_alternative<SsoSwitchMember>(option.member)
                  ? Option(option.flag, value.is_on, option.help)
              : std::holds_alternative<SsoListMember>(option.member)
                  ? Option(option.flag, value.list, option.help)
                  : Option(option.flag, value.text, option.help)});
  }
  set.with({{"--no-client-secret", options.has_no_secret, "use no client secret (for a public client)"},
            {"--public-url", options.public_url, "public URL of the dashboard; sets public_url"}});
  sso.add("unset", "Reset settings to their defaults.", {unset_sso, options},
          {Option("NAME", options.unset, "setting name, as listed by sso show").one_of(names).unlisted()});
  sso.add("show", "Show the settings and the URIs to register with the provider.", show_sso);
  sso.add("test", "Test the provider from each node and report any problems.", test_sso);
  sso.add("remove", "Remove the provider.", remove_sso);
}

}  // namespace patronus::ctl
