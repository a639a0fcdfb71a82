#include "io/protocols/oidc/provider.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "core/state/accounts/limits.h"
#include "io/base/json/base64.h"
#include "io/base/json/members.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::oidc {
namespace {

std::string without_slash(std::string url) {
  if (url.ends_with('/')) url.pop_back();
  return url;
}

std::string form_of(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  std::string form;
  for (const auto& [name, value] : fields)
    form.append(form.empty() ? "" : "&").append(name).append("=").append(percent_encoded(value));
  return form;
}

std::string number_in(const Claims& key, const std::string& name) {
  std::string text = text_claim(key, name);
  text.resize(std::min(text.find('='), text.size()));
  return json::base64url_decode(text).value_or("");
}

std::string hashed(std::string_view text) { return json::base64url_encode(auth::sha256(text)); }

}  // namespace

WebRequest metadata_request(const Settings& settings) {
  return {without_slash(settings.issuer) + "/.well-known/openid-configuration", {"Accept: application/json"}};
}

Result<Provider> read_metadata(const Settings& settings, std::string_view text) {
  const Claims metadata = object_in(text);
  const std::string issuer = text_claim(metadata, "issuer");
  if (issuer.empty())
    return Error::invalid(metadata_request(settings).url +
                          " did not return valid OpenID Connect provider metadata");
  if (issuer.contains("{tenantid}"))
    return Error::invalid(
        "this is Entra's multi-tenant issuer; use "
        "https://login.microsoftonline.com/TENANT-ID/v2.0");
  if (without_slash(issuer) != without_slash(settings.issuer) || issuer.size() > limits::kIssuerBytesMax)
    return Error::invalid("the provider reports its issuer as " + cited(issuer) +
                          "; if this is correct, set it as the issuer");
  Provider provider{issuer, "", "", "", "", metadata};
  for (const auto& [name, url] : {std::pair{"authorization_endpoint", &provider.authorization_endpoint},
                                  {"token_endpoint", &provider.token_endpoint},
                                  {"jwks_uri", &provider.jwks_uri},
                                  {"userinfo_endpoint", &provider.userinfo_endpoint}}) {
    *url = text_claim(metadata, name);
    if (url->empty() && url == &provider.userinfo_endpoint) continue;
    if (!is_safe_url(*url) || (issuer.starts_with("https:") && !url->starts_with("https:")))
      return Error::invalid("the provider's " + std::string(name) + " is " + cited(*url) +
                            ", which is not a valid https:// URL");
  }
  return provider;
}

const Algorithm* algorithm_named(std::string_view name) {
  using enum auth::KeyKind;
  static constexpr Algorithm kAll[] = {{"RS256", kRsa, {"SHA256"}},
                                       {"RS384", kRsa, {"SHA384"}},
                                       {"RS512", kRsa, {"SHA512"}},
                                       {"PS256", kRsa, {"SHA256", true}},
                                       {"PS384", kRsa, {"SHA384", true}},
                                       {"PS512", kRsa, {"SHA512", true}},
                                       {"ES256", kP256, {"SHA256"}},
                                       {"ES384", kP384, {"SHA384"}},
                                       {"ES512", kP521, {"SHA512"}},
                                       {"EdDSA", kEd25519},
                                       {"Ed25519", kEd25519}};
  const auto* found = std::ranges::find(kAll, name, &Algorithm::name);
  return found == std::end(kAll) ? nullptr : found;
}

std::vector<Key> read_keys(std::string_view text) {
  std::vector<Key> keys;
  const Claims set = object_in(text);
  size_t tried = 0;
  for (const Claims& jwk : json::array_of(set, "keys")) {
    const std::string type = text_claim(jwk, "kty");
    const std::string use = text_claim(jwk, "use");
    const std::string curve = text_claim(jwk, "crv");
    Key key{text_claim(jwk, "kid"), text_claim(jwk, "alg"), ""};
    if ((!use.empty() && use != "sig") ||
        (!key.algorithm.empty() && algorithm_named(key.algorithm) == nullptr))
      continue;
    if (++tried > limits::kProviderKeysMax) break;
    if (type == "RSA") key.der = auth::rsa_key(number_in(jwk, "n"), number_in(jwk, "e"));
    if (type == "EC") key.der = auth::curve_key(curve, number_in(jwk, "x"), number_in(jwk, "y"));
    if (type == "OKP" && curve == "Ed25519") key.der = auth::ed25519_key(number_in(jwk, "x"));
    if (!key.der.empty()) keys.push_back(std::move(key));
  }
  return keys;
}

Attempt::Attempt(std::string own_state, std::string_view secret, std::string own_redirect_uri)
    : state(std::move(own_state)),
      nonce(hashed("nonce " + state + " " + std::string(secret))),
      verifier(hashed("verifier " + state + " " + std::string(secret))),
      redirect_uri(std::move(own_redirect_uri)) {}

// Dex and Okta send groups only if the scope "groups" is requested, but providers that don't list that scope
// reject it.
std::string scopes_for(const Settings& settings, const Provider& provider) {
  Texts scopes = list_items(settings.scopes.empty() ? "email profile" : settings.scopes);
  if (settings.scopes.empty() && settings.uses_groups() &&
      has_text(texts_in(claim(provider.metadata, "scopes_supported")), "groups"))
    scopes.emplace_back("groups");
  std::string text = "openid";
  for (const std::string& scope : scopes) text += scope == "openid" ? "" : " " + scope;
  return text;
}

std::string authorization_url(const Settings& settings, const Provider& provider, const Attempt& attempt) {
  const std::string& endpoint = provider.authorization_endpoint;
  return endpoint + (endpoint.contains('?') ? "&" : "?") +
         form_of({{"response_type", "code"},
                  {"client_id", settings.client_id},
                  {"redirect_uri", attempt.redirect_uri},
                  {"scope", scopes_for(settings, provider)},
                  {"state", attempt.state},
                  {"nonce", attempt.nonce},
                  {"code_challenge", hashed(attempt.verifier)},
                  {"code_challenge_method", "S256"}});
}

// Many providers refuse or ignore select_account. Google and Entra support it without advertising it.
std::string prompt_for_another_account(const Provider& provider) {
  const bool has_chooser =
      provider.issuer == kGoogle || provider.issuer.starts_with(kEntra) ||
      has_text(texts_in(claim(provider.metadata, "prompt_values_supported")), "select_account");
  return has_chooser ? "select_account" : "login";
}

WebRequest token_request(const Settings& settings, const Provider& provider, const Attempt& attempt,
                         std::string_view code, std::string_view client_secret) {
  WebRequest request{provider.token_endpoint,
                     {"Accept: application/json"},
                     form_of({{"grant_type", "authorization_code"},
                              {"code", code},
                              {"redirect_uri", attempt.redirect_uri},
                              {"code_verifier", attempt.verifier}})};
  const Texts methods = texts_in(claim(provider.metadata, "token_endpoint_auth_methods_supported"));
  if (client_secret.empty()) {
    request.form += "&" + form_of({{"client_id", settings.client_id}});
  } else if (settings.secret_in_body ||
             (has_text(methods, "client_secret_post") && !has_text(methods, "client_secret_basic"))) {
    request.form += "&" + form_of({{"client_id", settings.client_id}, {"client_secret", client_secret}});
  } else {
    // RFC 6749 section 2.3.1.
    const std::string both = percent_encoded(settings.client_id) + ":" + percent_encoded(client_secret);
    request.headers.push_back("Authorization: Basic " + json::base64_encode(both));
  }
  return request;
}

std::optional<WebRequest> userinfo_request(const Provider& provider, const std::string& access_token) {
  if (access_token.empty() || !std::ranges::all_of(access_token, [](char c) { return c > ' ' && c < 0x7f; }))
    return std::nullopt;
  return WebRequest{provider.userinfo_endpoint,
                    {"Accept: application/json, application/jwt", "Authorization: Bearer " + access_token}};
}

// Gitea and Forgejo return unauthorized_client both for a bad code and for a bad client; only the description
// differs.
bool refuses_code(const WebAnswer& answer) {
  const Claims body = object_in(answer.body);
  const std::string error = text_claim(body, "error");
  return error == "invalid_grant" || (error == "unauthorized_client" &&
                                      text_claim(body, "error_description") == "client is not authorized");
}

std::string failure_of(const WebAnswer& answer) {
  if (answer.status == 0) return "failed: " + answer.error;
  std::string text = "returned status " + std::to_string(answer.status);
  const Claims body = object_in(answer.body);
  for (const std::string name : {"error", "error_description"}) {
    if (!text_claim(body, name).empty()) text += ", " + cited(text_claim(body, name));
  }
  return answer.location.empty() ? text : text + ", redirecting to " + cited(answer.location);
}

}  // namespace patronus::oidc
