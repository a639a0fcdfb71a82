// Tests the identity provider as far as possible without a user's login, and reports each problem.
#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "io/base/values/duration.h"
#include "io/contract/accounts/sso.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/services/accounts/provider.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

using contract::ProviderCheck;
using ProviderChecks = std::vector<ProviderCheck>;

http::Response checks_response(const AccountService& node, const ProviderChecks& checks) {
  const bool is_ok = !std::ranges::contains(checks, "failed", &ProviderCheck::result);
  return respond_with(contract::SsoTest{.node = node.self, .ok = is_ok, .checks = checks});
}

ProviderCheck discovery_failed(const std::string& reason) {
  const auto mentions = [&](std::string_view text) { return reason.contains(text); };
  const char* const remedy =
      mentions("SSL certificate problem")  ? "; specify its CA with sso set --provider-ca FILE"
      : mentions("configuration answered") ? "; the issuer is the part of the URL before /.well-known"
      : mentions(" failed: ") && !mentions("SSL")
          ? "; if the nodes need a proxy, configure it with sso set --proxy URL"
          : "";
  return {"provider", "failed", reason + remedy};
}

ProviderChecks check_metadata(const oidc::Settings& settings, const oidc::Provider& provider) {
  ProviderChecks checks{
      {"provider", "ok",
       provider.issuer + " is reachable; usable keys: " + std::to_string(provider.keys.size())}};
  // A missing list is not an error: Entra supports PKCE, but doesn't list its methods.
  const auto lacks = [&](const std::string& list, std::string_view value) {
    const oidc::Texts all = oidc::texts_in(oidc::claim(provider.metadata, list));
    return !all.empty() && !oidc::has_text(all, value);
  };
  if (lacks("response_types_supported", "code") || lacks("code_challenge_methods_supported", "S256"))
    checks.push_back(
        {"flow", "failed", "the provider does not support the authorization code flow with PKCE (S256)"});
  const oidc::Texts algorithms =
      oidc::texts_in(oidc::claim(provider.metadata, "id_token_signing_alg_values_supported"));
  if (!algorithms.empty() && std::ranges::none_of(algorithms, [](const auto& name) {
        return oidc::algorithm_named(name) != nullptr;
      }))
    checks.push_back({"algorithm", "failed",
                      "the provider does not support a public-key signing algorithm such as RS256"});
  if (provider.issuer == oidc::kGoogle && settings.uses_groups())
    checks.push_back(
        {"groups", settings.domains.empty() && !settings.admit_all ? "failed" : "warning",
         "Google does not report groups; allow your domain with --domain and assign roles with user role"});
  if (provider.issuer.starts_with(oidc::kEntra))
    checks.push_back({"addresses", "warning",
                      "with Entra, email addresses and --domain can't be verified unless the ID token "
                      "includes the optional claims email and xms_edov"});
  if (settings.admit_all)
    checks.push_back({"admission", "warning", "anyone with an account at this provider can log in"});
  const std::string age = spell_duration(std::chrono::seconds(settings.max_age_seconds));
  const bool has_backchannel =
      oidc::flag_claim(provider.metadata, "backchannel_logout_supported").value_or(false);
  checks.push_back(
      {"leavers", "ok",
       "sessions last at most " + age +
           (has_backchannel
                ? "; logging out at the provider revokes them sooner if the logout URI is registered there"
                : "; this provider does not support back-channel logout")});
  return checks;
}

// Evaluates the response to a token request with a fake authorization code. Some providers reject the code
// before they check the client secret, so "ok" doesn't prove that the secret is right.
ProviderCheck check_client(const ProviderCall& call, const WebAnswer& answer) {
  const std::string error = oidc::text_claim(oidc::object_in(answer.body), "error");
  if (oidc::refuses_code(answer))
    return {"client", "ok", "the provider did not reject the client id or secret"};
  const std::string message = call.provider().token_endpoint + " " + oidc::failure_of(answer);
  if (error == "invalid_client" || error == "unauthorized_client" || answer.status == 401)
    return {"client", "failed", message + "; check the client id and secret, or try --secret-in-body"};
  return {"client", answer.status == 0 ? "failed" : "warning", message};
}

// With prompt=none, a provider that accepts the request sends a browser without a login straight back.
ProviderCheck check_redirect(const ProviderCall& call, const WebAnswer& answer) {
  const std::string hint = "the client must be registered with the redirect URI " + call.redirect_uri;
  if (!answer.location.starts_with(call.redirect_uri + "?")) {
    return {"redirect", answer.status == 400 ? "failed" : "warning",
            "the login page " + oidc::failure_of(answer) + "; " + hint};
  }
  const auto mentions = [&](std::string_view text) { return answer.location.contains(text); };
  if (mentions("_required")) return {"redirect", "ok", "the provider accepts " + call.redirect_uri};
  const std::string scopes = oidc::scopes_for(call.setup.settings, call.provider());
  return {
      "redirect", "failed",
      mentions("error=invalid_scope")
          ? "the provider rejected one of the scopes " + scopes + "; choose different scopes with --scopes"
          : "the provider rejected the request: " +
                oidc::cited(answer.location.substr(call.redirect_uri.size() + 1))};
}

Step try_client(AccountService& node, const ProviderCall& call, Now now) {
  const oidc::Settings& settings = call.setup.settings;
  const auto checks = std::make_shared<ProviderChecks>(check_metadata(settings, call.provider()));
  const std::optional<std::string> secret = client_secret(call.setup, node.crypto);
  if (!secret) {
    checks->push_back({"client", "failed",
                       "the client secret was encrypted with a different cluster secret; set it again"});
    return checks_response(node, *checks);
  }
  const oidc::Attempt attempt("test", auth::new_id(node.crypto), call.redirect_uri);
  const WebRequest page{oidc::authorization_url(settings, call.provider(), attempt) + "&prompt=none"};
  const auto finish = [&node, call, checks](const WebAnswer& answer, Now) -> Step {
    checks->push_back(check_redirect(call, answer));
    return checks_response(node, *checks);
  };
  return ask_provider(call, oidc::token_request(settings, call.provider(), attempt, attempt.nonce, *secret),
                      now, [call, checks, page, finish](const WebAnswer& answer, Now then) {
                        checks->push_back(check_client(call, answer));
                        return ask_provider(call, page, then, finish);
                      });
}

Step test_provider(AccountService& node, Call& request, Now now) {
  if (auto problem = no_body(request.request)) return std::move(*problem);
  Checked<ProviderCall> call = begin_provider_call(node, now);
  if (!call.ok()) return checks_response(node, {{"settings", "failed", call.error().detail}});
  return know_provider(
      node, *std::move(call), true, now,
      [&node](const ProviderCall& known, Now then) { return try_client(node, known, then); },
      [&node](const std::string& reason) -> Step {
        return checks_response(node, {discovery_failed(reason)});
      });
}

const Operation kProviderCheckOperations[] = {
    {.route = contract::kTestSso,
     .id = "testSso",
     .summary = "Test the identity provider from one node, as far as possible without a user login",
     .writes = false,
     .query = {kAboutNode},
     .results = {{200, "The result of each check."}},
     .handler = test_provider},
};

}  // namespace

std::span<const Operation> provider_check_operations() { return kProviderCheckOperations; }

}  // namespace patronus::api
