// A login at the OpenID Connect provider. Each of its steps may go to another node:
//
// 1. The login page asks for the provider's address. The browser gets a random cookie, to which the state,
//    the nonce and the PKCE verifier are bound.
// 2. The provider sends the browser to the callback, which only passes code and state on to the login page.
// 3. The page sends them. The node redeems the code, and the entry that opens the session uses up the state.
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "io/base/percent.h"
#include "io/contract/accounts/sso.h"
#include "io/node/operations/body.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/challenge.h"
#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/oidc/admission.h"
#include "io/protocols/oidc/tokens.h"
#include "io/services/accounts/provider_users.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

constexpr std::string_view kProviderCookie = "__Host-patronus_sso";

// Empty if there is none.
std::string provider_cookie_of(const http::Request& request) {
  for (const std::string_view header : request.all("cookie")) {
    for (const std::string_view value : auth::cookie_values(header, kProviderCookie)) {
      if (auth::is_id(value)) return std::string(value);
    }
  }
  return {};
}

std::string purpose_of_state(const ProviderCall& call, const std::string& cookie) {
  return "sso " + cookie + " " + call.setup.settings.issuer;
}

Step begin_provider_login(AccountService& node, Call& request, Now now) {
  if (auto problem = no_body(request.request)) return std::move(*problem);
  if (auto problem = refuse_other_pages(request.request)) return std::move(*problem);
  ProviderCall begun = TRY(begin_provider_call(node, now));
  const bool chooses = TRY(flag(request.request, "choose_account"));
  // All browser tabs share one cookie, so that a login in one tab doesn't invalidate a login in another.
  std::string cookie = provider_cookie_of(request.request);
  if (cookie.empty()) cookie = auth::new_id(node.crypto);
  const auto respond = [&node, cookie, prompts = chooses](const ProviderCall& call, Now then) -> Step {
    const Challenge challenge = auth::new_challenge(
        node.cluster_stamp(then).lease_ms + in_ms(limits::kProviderLoginLife), node.crypto);
    const oidc::Attempt attempt(auth::challenge_text(challenge, purpose_of_state(call, cookie), node.crypto),
                                cookie, call.redirect_uri);
    http::Response response = respond_with(contract::Redirection{
        oidc::authorization_url(call.setup.settings, call.provider(), attempt) +
        (prompts ? "&prompt=" + oidc::prompt_for_another_account(call.provider()) : "")});
    const auto lifetime = std::chrono::duration_cast<std::chrono::seconds>(limits::kProviderLoginLife);
    response.headers.push_back(
        {"Set-Cookie", auth::set_cookie({std::string(kProviderCookie), cookie, "/", lifetime})});
    return response;
  };
  return know_provider(node, std::move(begun), false, now, respond, provider_failed);
}

Step pass_answer_on(AccountService&, Call& call, Now) {
  std::string location = "../../../../#/sso?";
  for (const Field& field : contract::table_of<contract::ProviderAnswer>().fields) {
    if (const std::string* value = call.request.param(field.name))
      location += std::string(field.name) + "=" + percent_encoded(*value) + "&";
  }
  location.pop_back();
  http::Response response;
  response.status = 303;
  response.headers.push_back({"Location", std::move(location)});
  response.headers.push_back({"Referrer-Policy", "no-referrer"});
  return response;
}

// Runs step 3: redeems the authorization code, checks the ID token, and fetches userinfo if necessary.
class Redemption : public std::enable_shared_from_this<Redemption> {
 public:
  Redemption(AccountService& node, Visitor visitor, oidc::Attempt attempt, Challenge challenge,
             contract::ProviderAnswer answer)
      : node_(node),
        visitor_(std::move(visitor)),
        attempt_(std::move(attempt)),
        challenge_(std::move(challenge)),
        answer_(std::move(answer)) {}

  Step redeem(const ProviderCall& call, Now now) {
    // RFC 9207.
    const bool must_name =
        oidc::flag_claim(call.provider().metadata, "authorization_response_iss_parameter_supported")
            .value_or(false);
    if (must_name && answer_.iss.empty())
      return refuse("the response is missing the iss parameter, which this provider always sends");
    if (!answer_.iss.empty() && answer_.iss != call.provider().issuer)
      return refuse("the response came from a different issuer: " + oidc::cited(answer_.iss));
    const std::optional<std::string> secret = client_secret(call.setup, node_.crypto);
    if (!secret) return provider_failed("the client secret was encrypted with a different cluster secret");
    // Anyone can start a login and send a fake code, so rejected codes count towards the client address's
    // rate limit.
    if (auto problem = node_.logins.begin_guess(guess(), now)) return std::move(*problem);
    return ask_provider(
        call, oidc::token_request(call.setup.settings, call.provider(), attempt_, answer_.code, *secret), now,
        [self = shared_from_this(), call](const WebAnswer& answer, Now then) {
          return self->redeemed(call, answer, then);
        });
  }

 private:
  [[nodiscard]] Guess guess() const { return {attempt_.nonce, visitor_.client.limit_key}; }
  Step refuse(const std::string& why) { return login_failed(node_, visitor_, nullptr, why, why); }

  Step redeemed(const ProviderCall& call, const WebAnswer& answer, Now now) {
    tokens_ = oidc::object_in(answer.body);
    const bool is_refused = oidc::refuses_code(answer);
    // Providers refuse a made-up code with many different errors.
    const bool is_wrong_guess = is_refused || (answer.status >= 400 && answer.status <= 500);
    if (auto problem = node_.logins.end_guess(node_.control, guess(), !is_wrong_guess, now))
      return std::move(*problem);
    if (is_refused) return refuse("the authorization code has expired or was already used; log in again");
    if (answer.status != 200)
      return provider_failed(call.provider().token_endpoint + " " + oidc::failure_of(answer));
    return check(call, true, now);
  }

  Step check(const ProviderCall& call, bool may_read_keys, Now now) {
    oidc::CheckedToken checked = oidc::check_id_token(
        oidc::text_claim(tokens_, "id_token"),
        {call.provider(), call.setup.settings.client_id, node_.cluster_stamp(now).wall_ms}, attempt_.nonce);
    if (const auto* error = checked.if_error()) {
      if (!error->lacks_key || !may_read_keys) return refuse("the provider's ID token " + error->reason);
      return know_provider(
          node_, call, true, now,
          [self = shared_from_this()](const ProviderCall& again, Now then) {
            return self->check(again, false, then);
          },
          provider_failed);
    }
    claims_ = *std::move(checked);
    std::optional<WebRequest> more =
        oidc::userinfo_request(call.provider(), oidc::text_claim(tokens_, "access_token"));
    if (!more || !oidc::needs_userinfo(call.setup.settings, call.provider(), claims_)) return enter(call);
    return ask_provider(call, std::move(*more), now,
                        [self = shared_from_this(), call](const WebAnswer& answer, Now) {
                          return self->take_userinfo(call, answer);
                        });
  }

  // If userinfo is needed but unavailable, the login fails: with incomplete claims the user could lose a
  // role.
  Step take_userinfo(const ProviderCall& call, const WebAnswer& answer) {
    // AD FS and Entra refuse access tokens that were issued for another resource.
    const bool is_refused = answer.status == 401 || answer.status == 403;
    if (is_refused && oidc::is_complete(call.setup.settings, claims_)) return enter(call);
    if (answer.status != 200) {
      // These providers also omit the groups claim once a user is in no group, so revoke that user's
      // sessions.
      const User* user =
          node_.state.accounts().user_of_provider(call.provider().issuer, oidc::text_claim(claims_, "sub"));
      return turn_away(node_, is_refused ? user : nullptr,
                       provider_failed(call.provider().userinfo_endpoint + " " + oidc::failure_of(answer)));
    }
    const oidc::CheckedToken more =
        oidc::check_userinfo(answer.body, {call.provider(), call.setup.settings.client_id});
    if (const auto* error = more.if_error()) return refuse("the provider's userinfo " + error->reason);
    if (!oidc::add_userinfo(claims_, *more))
      return refuse("the provider's userinfo response is not valid JSON for this user");
    return enter(call);
  }

  Step enter(const ProviderCall& call) {
    const std::optional<ProviderSetup> setup = provider_setup(node_.state);
    if (!setup || setup->revision != call.setup.revision)
      return refuse("the identity provider settings have just changed; log in again");
    return enter_by_provider(node_, visitor_, call, claims_, challenge_);
  }

  AccountService& node_;
  Visitor visitor_;
  oidc::Attempt attempt_;
  Challenge challenge_;
  contract::ProviderAnswer answer_;
  oidc::Claims tokens_;
  oidc::Claims claims_;
};

Step finish_provider_login(AccountService& node, Call& request, Now now) {
  if (auto problem = refuse_login(node, request.request)) return std::move(*problem);
  contract::ProviderAnswer answer;
  if (auto problem = read_into(answer, request)) return std::move(*problem);
  ProviderCall call = TRY(begin_provider_call(node, now));
  const std::string cookie = provider_cookie_of(request.request);
  const std::optional<Challenge> challenge = auth::read_challenge(
      answer.state, purpose_of_state(call, cookie), node.cluster_stamp(now).lease_ms, node.crypto);
  if (!challenge)
    return Problem::unauthenticated("login_failed",
                                    "this login has expired or was started in another browser");
  if (answer.error_description) answer.error += ": " + *answer.error_description;
  if (!answer.error.empty() || answer.code.empty())
    return Problem::unauthenticated("login_failed",
                                    "the identity provider denied the login: " + oidc::cited(answer.error));
  const auto work = std::make_shared<Redemption>(node, visitor_of(node, request),
                                                 oidc::Attempt(answer.state, cookie, call.redirect_uri),
                                                 *challenge, answer);
  return know_provider(
      node, std::move(call), false, now,
      [work](const ProviderCall& known, Now then) { return work->redeem(known, then); }, provider_failed);
}

const Operation kProviderLoginOperations[] = {
    {.route = contract::kBeginSsoLogin,
     .id = "beginSsoLogin",
     .summary = "Start a login with the identity provider",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kOldest,
     .writes = false,
     .query = {{"choose_account", kFlag,
                "Make the provider prompt for an account even if a user is already logged in there."}},
     .results = {{200, "The URL to redirect the browser to.", {{"Set-Cookie"}}}},
     .errors = {403, 409},
     .handler = begin_provider_login},
    {.path = kCallbackPath,
     .id = "ssoCallback",
     .summary = "Forward the provider's response to the login page",
     .need = Need::kNobody,
     .freshness = Freshness::kOwn,
     .since = protocol::kOldest,
     .ignores_query = true,
     .results = {{303, "Redirects to #/sso with the response.", {{"Location"}}}},
     .handler = pass_answer_on},
    {.route = contract::kLogInBySso,
     .id = "ssoLogin",
     .summary = "Complete a login with the provider's response (single use, same browser only)",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kOldest,
     .results = {{200, "Same as the login response.", {{"Set-Cookie"}}}},
     .errors = {401, 403, 404, 409},
     .handler = finish_provider_login},
};

}  // namespace

std::span<const Operation> provider_login_operations() { return kProviderLoginOperations; }

}  // namespace patronus::api
