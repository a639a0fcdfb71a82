#include "io/protocols/oidc/admission.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "io/base/text.h"
#include "io/base/unicode.h"

namespace patronus::oidc {
namespace {

// Keycloak nests claims, as in realm_access.roles. Other providers use URLs with dots as names, so try the
// whole name first.
const Claims& groups_in(const Claims& claims, const std::string& name) {
  const size_t dot = name.find('.');
  if (dot == std::string::npos || !claim(claims, name).is<picojson::null>()) return claim(claims, name);
  return groups_in(claim(claims, name.substr(0, dot)), name.substr(dot + 1));
}

// Zitadel sends roles as the keys of an object.
Texts group_names(const Claims& groups) {
  if (!groups.is<picojson::object>()) return texts_in(groups);
  Texts names;
  for (const auto& [name, value] : groups.get<picojson::object>()) {
    if (value.evaluate_as_boolean()) names.push_back(name);
  }
  return names;
}

std::string address_in(const Settings& settings, const Claims& claims) {
  const bool falls_back = settings.email_claim == "email" && text_claim(claims, "email").empty();
  return provider_address(text_claim(claims, falls_back ? "preferred_username" : settings.email_claim));
}

// Entra leaves out the groups of a user who has more than 200.
bool has_too_many_groups(const Settings& settings, const Claims& claims) {
  return settings.uses_groups() &&
         !claim(claim(claims, "_claim_names"), settings.groups_claim).is<picojson::null>();
}

// Entra never sends email_verified, but can be configured to send xms_edov instead.
std::optional<bool> is_verified(const Claims& claims) {
  const std::optional<bool> verified = flag_claim(claims, "email_verified");
  return verified ? verified : flag_claim(claims, "xms_edov");
}

// For Google, trust only `hd`: anybody can keep a private Google account with a verified address at a former
// employer.
std::string verified_domain(const Provider& provider, const Claims& claims) {
  if (provider.issuer == kGoogle || !text_claim(claims, "hd").empty())
    return provider_address(text_claim(claims, "hd"));
  const std::string email = provider_address(text_claim(claims, "email"));
  return is_verified(claims).value_or(false) ? email.substr(email.rfind('@') + 1) : "";
}

bool is_address(const std::string& email) {
  return std::ranges::count(email, '@') == 1 && !email.starts_with('@') && !email.ends_with('@') &&
         email.size() <= limits::kEmailBytesMax && !email.contains(' ') && for_terminal(email) == email;
}

// Checks the authentication methods in the amr claim (RFC 8176).
bool has_second_factor(const Claims& claims) {
  const Texts methods = texts_in(claim(claims, "amr"));
  const auto has = [&](std::string_view method) { return has_text(methods, method); };
  return has("mfa") || (has("pwd") && (has("otp") || has("hwk") || has("swk") || has("sms") || has("sc")));
}

std::string denial_reason(const Settings& settings, const Person& person, const std::string& domain) {
  std::string groups;
  for (const std::string& group : person.groups) groups += (groups.empty() ? "" : ", ") + group;
  std::string text = person.email + " is not allowed to access this site";
  if (settings.has_role_groups()) {
    text += groups.empty() ? "; the provider returned no groups in the claim " + settings.groups_claim
                           : "; none of the groups " + cited(groups) + " grants a role";
  }
  if (!settings.domains.empty()) {
    text += domain.empty() ? "; the provider did not report a verified domain for this account"
                           : "; the domain " + cited(domain) + " is not allowed";
  }
  return text;
}

}  // namespace

bool needs_userinfo(const Settings& settings, const Provider& provider, const Claims& claims) {
  if (provider.userinfo_endpoint.empty() || has_too_many_groups(settings, claims)) return false;
  return text_claim(claims, settings.email_claim).empty() || !is_verified(claims) ||
         !is_complete(settings, claims);
}

bool is_complete(const Settings& settings, const Claims& claims) {
  return is_address(address_in(settings, claims)) &&
         !(settings.uses_groups() && groups_in(claims, settings.groups_claim).is<picojson::null>());
}

bool add_userinfo(Claims& claims, const Claims& userinfo) {
  if (text_claim(claims, "sub").empty() || text_claim(userinfo, "sub") != text_claim(claims, "sub"))
    return false;
  picojson::object more = userinfo.get<picojson::object>();
  const std::string token_address = text_claim(claims, "email");
  const std::string userinfo_address = text_claim(userinfo, "email");
  const bool is_same = provider_address(token_address) == provider_address(userinfo_address);
  const bool userinfo_denies = !is_verified(userinfo).value_or(true);
  // Decide which source's email_verified applies. Each source verifies only the address that it names, and
  // "not verified" wins over "verified".
  const bool userinfo_decides = token_address.empty() ? !userinfo_address.empty() || userinfo_denies
                                : userinfo_denies     ? is_same || userinfo_address.empty()
                                                      : is_same && !is_verified(claims);
  picojson::object& all = claims.get<picojson::object>();
  const bool token_denies = !is_verified(claims).value_or(true);
  std::erase_if(userinfo_decides && !token_denies ? all : more, [](const auto& entry) {
    return entry.first == "email_verified" || entry.first == "xms_edov";
  });
  std::erase_if(all,
                [](const auto& entry) { return entry.second == Claims() || entry.second == Claims(""); });
  all.merge(more);
  return true;
}

Result<Person> admit(const Settings& settings, const Provider& provider, const Claims& claims) {
  if (has_too_many_groups(settings, claims)) {
    return Error::denied(
        "the account belongs to too many groups for the provider to list; in Entra, emit only the groups "
        "assigned to the application, or use app roles with the roles claim");
  }
  Person person{address_in(settings, claims), std::string(trimmed(text_claim(claims, "name"))),
                group_names(groups_in(claims, settings.groups_claim)), std::nullopt};
  if (!is_address(person.email))
    return Error::denied("the provider returned no email address for this account in the claim " +
                         settings.email_claim);
  // Applications may identify the user by this address, so it must not be unverified.
  const bool is_meant =
      settings.email_claim == "email" || provider_address(text_claim(claims, "email")) == person.email;
  if (is_meant && !is_verified(claims).value_or(true) && !settings.accept_unverified_email)
    return Error::denied("the provider has not verified the email address " + person.email);
  // If an administrator has configured another claim than `email`, that claim is trusted.
  person.is_email_doubtful = settings.email_claim == "email" &&
                             (text_claim(claims, "email").empty() || !is_verified(claims).value_or(false));
  person.has_factor = has_second_factor(claims);
  if (person.name.empty() || person.name.size() > limits::kUserNameBytesMax ||
      for_terminal(person.name) != person.name)
    person.name = person.email;
  for (const RoleGroups& mapping : kRoleGroups) {
    const auto is_in = [&](const std::string& group) { return has_text(person.groups, group); };
    if (!person.role && std::ranges::any_of(settings.*mapping.groups, is_in)) person.role = mapping.role;
  }
  const std::string domain = verified_domain(provider, claims);
  if (person.role || settings.admit_all || has_text(settings.domains, domain)) return person;
  return Error::denied(denial_reason(settings, person, domain));
}

}  // namespace patronus::oidc
