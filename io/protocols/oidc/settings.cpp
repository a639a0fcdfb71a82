#include "io/protocols/oidc/settings.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/state/accounts/limits.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/base/values/url.h"
#include "io/protocols/oidc/claims.h"

namespace patronus::oidc {
namespace {

struct TextSetting {
  std::string_view field;
  std::string Settings::* text;
  size_t bytes_max = limits::kProviderTextBytesMax;
};
constexpr TextSetting kTextSettings[] = {{"issuer", &Settings::issuer, limits::kIssuerBytesMax},
                                         {"client_id", &Settings::client_id},
                                         {"name", &Settings::name},
                                         {"scopes", &Settings::scopes},
                                         {"email_claim", &Settings::email_claim},
                                         {"groups_claim", &Settings::groups_claim},
                                         {"ca", &Settings::ca, limits::kProviderAuthoritiesBytesMax},
                                         {"proxy", &Settings::proxy}};
constexpr std::pair<std::string_view, bool Settings::*> kSwitchSettings[] = {
    {"admit_all", &Settings::admit_all},
    {"accept_unverified_email", &Settings::accept_unverified_email},
    {"secret_in_body", &Settings::secret_in_body}};

void for_each_list(auto& settings, const auto& visit) {
  for (const RoleGroups& mapping : kRoleGroups) visit(mapping.field, settings.*mapping.groups);
  visit("copied_groups", settings.copied_groups);
  visit("domains", settings.domains);
}

void read_values(json::Fields& in, Settings& settings) {
  const Settings standard;
  for (const auto& [field, text, bytes_max] : kTextSettings) {
    if (!in.has(field)) continue;
    settings.*text = without_stray_spaces(in.optional_string(field, {.bytes_max = bytes_max}).value_or(""));
    if ((settings.*text).empty()) settings.*text = standard.*text;
    if (for_terminal(settings.*text, field == "ca" ? "\r\n\t" : "") != settings.*text)
      in.error(field, "must not contain control characters");
  }
  for (const auto& [field, on] : kSwitchSettings) {
    if (in.has(field)) settings.*on = in.optional_bool(field).value_or(false);
  }
  for_each_list(settings, [&](std::string_view field, Texts& list) {
    if (!in.has(field)) return;
    list = in.optional_strings(field, limits::kProviderListMax, {.bytes_max = limits::kProviderTextBytesMax})
               .value_or(Texts());
    for (std::string& item : list) item = without_stray_spaces(item);
    std::erase(list, "");
  });
  if (in.has("max_age_seconds")) {
    settings.max_age_seconds = in.optional_int("max_age_seconds", limits::kProviderSessionSecondsMin,
                                               limits::kProviderSessionSecondsMax)
                                   .value_or(standard.max_age_seconds);
  }
  if (!in.has("default_role")) return;
  const std::string role = ascii_lower(in.optional_string("default_role").value_or("member"));
  const auto* found =
      std::ranges::find(kRoleGroups, role, [](const auto& mapping) { return role_text(mapping.role); });
  if (found == kRoleGroups.end())
    return in.error("default_role", "must be member, viewer, operator or admin");
  settings.default_role = found->role;
}

void check_addresses(json::Fields& in, Settings& settings) {
  // People paste the address of the metadata.
  constexpr std::string_view kMetadata = "/.well-known/openid-configuration";
  if (settings.issuer.ends_with(kMetadata)) settings.issuer.resize(settings.issuer.size() - kMetadata.size());
  if (!is_safe_url(settings.issuer) || settings.issuer.contains('?'))
    in.error("issuer", "must be the provider's URL, such as https://accounts.google.com");
  if (!settings.ca.empty() && !settings.ca.contains("-----BEGIN CERTIFICATE-----"))
    in.error("ca", "does not contain a PEM certificate");
  if (settings.ca.contains("PRIVATE KEY-----"))
    in.error("ca", "contains a private key; provide only the CA certificate");
  if (settings.proxy.contains('@'))
    in.error("proxy",
             "must not contain a password; for an authenticated proxy, set https_proxy in each node's "
             "environment");
}

}  // namespace

bool Settings::has_role_groups() const {
  return std::ranges::any_of(kRoleGroups,
                             [&](const RoleGroups& mapping) { return !(this->*mapping.groups).empty(); });
}

std::string Settings::shown_name() const { return name.empty() ? Url(issuer).authority : name; }

CopiedGroup copied_group(std::string_view setting) {
  const size_t equals = setting.rfind('=');
  if (equals == std::string_view::npos) return {std::string(setting), std::string(setting)};
  return {std::string(trimmed(setting.substr(0, equals))), std::string(trimmed(setting.substr(equals + 1)))};
}

void read_settings(json::Fields& in, Settings& settings) {
  read_values(in, settings);
  check_addresses(in, settings);
  if (settings.client_id.empty())
    in.error("client_id", "is required; see the application's settings at the provider");
  for (std::string& domain : settings.domains) {
    domain = provider_address(domain.starts_with('@') ? domain.substr(1) : domain);
    if (domain.empty() || domain.find_first_of("@/*, ") != std::string::npos)
      in.error("domains",
               "contains '" + domain + "'; each entry must be a full domain name, such as example.org");
  }
  if (!settings.has_role_groups() && settings.domains.empty() && !settings.admit_all)
    in.error("admit_all",
             "is off and no groups or domains are configured, so no user would be able to log in");
  if (settings.default_role == UserRole::kAdmin && settings.admit_all)
    in.error("default_role", "can't be admin while admit_all is on");
}

Settings stored_settings(std::string_view json) {
  const Claims fields = object_in(json);
  json::Fields in(fields);
  Settings settings;
  read_settings(in, settings);
  return settings;
}

void write_settings(json::Writer& out, const Settings& settings) {
  for (const TextSetting& row : kTextSettings) out.field(row.field, settings.*row.text);
  for_each_list(settings, [&](std::string_view field, const Texts& list) {
    out.begin_array(field);
    for (const std::string& item : list) out.value(item);
    out.end();
  });
  for (const auto& [field, on] : kSwitchSettings) out.field(field, settings.*on);
  out.field("default_role", role_text(settings.default_role))
      .field("max_age_seconds", settings.max_age_seconds);
}

std::string provider_address(std::string_view text) {
  constexpr std::string_view kKelvinSign = "\u212A";
  constexpr std::string_view kDottedI = "\u0130";
  if (without_stray_spaces(text) != trimmed(text) || text.contains(kKelvinSign) ||
      text.size() > 2 * limits::kEmailBytesMax)
    return {};
  std::string address = composed(text);
  // The lower case of a dotted capital I keeps the dot, as in domain names (UTS #46).
  for (size_t at = address.find(kDottedI); at != std::string::npos; at = address.find(kDottedI, at))
    address.replace(at, kDottedI.size(), "i\u0307");
  return normal_email(address);
}

bool is_safe_url(std::string_view url) {
  const Url parts(url);
  const bool is_plain =
      std::ranges::all_of(url, [](char c) { return c > ' ' && c < 0x7f && c != '#' && c != '\\'; });
  if (!is_plain || parts.authority.empty() || parts.login || url.size() > limits::kProviderUrlBytesMax)
    return false;
  const std::string name = parts.authority.substr(0, parts.authority.find(':'));
  return parts.scheme == "https" || (parts.scheme == "http" && (name == "127.0.0.1" || name == "localhost"));
}

}  // namespace patronus::oidc
