#include "io/services/accounts/proofs.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "io/base/json/base64.h"
#include "io/base/unicode.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/challenge.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/public_keys.h"
#include "io/services/accounts/provider.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

constexpr std::string_view kPasskeyLogin = "passkey login";
constexpr size_t kTotpDigits = 6;

// The proof, or why it is wrong.
using Judged = std::variant<LoginProof, std::string>;

PasskeyUse read_passkey_use(json::Fields& in) {
  const bool has_user = in.optional_string("user").has_value();
  return {required_bytes(in, "id"), has_user ? required_bytes(in, "user") : "",
          required_bytes(in, "client_data"), required_bytes(in, "authenticator_data"),
          required_bytes(in, "signature")};
}

// `user` may be null. Without a password, the authenticator must have checked who holds it.
Judged judge_passkey(AccountService& node, const User* user, const PasskeyUse& use, bool is_alone, Now now) {
  std::variant<auth::RelyingParty, Problem> site = site_of_passkeys(node);
  if (auto* problem = std::get_if<Problem>(&site)) return std::move(problem->detail);
  std::variant<auth::Ceremony, std::string> read =
      auth::read_ceremony(auth::Ceremony::Kind::kLogin, std::get<auth::RelyingParty>(site), use.client_data,
                          use.authenticator_data);
  if (auto* fault = std::get_if<std::string>(&read)) return std::move(*fault);
  const auto& ceremony = std::get<auth::Ceremony>(read);
  std::optional<Challenge> challenge =
      auth::read_challenge(ceremony.challenge, kPasskeyLogin, node.cluster_stamp(now).lease_ms, node.crypto);
  if (!challenge) return "this attempt has expired; try again";
  const auto has_signed = [&](const Passkey& key) {
    return key.id == use.id && auth::is_signed_by(key.public_key, ceremony.signed_bytes, use.signature);
  };
  if (user == nullptr || std::ranges::none_of(user->login.factors.passkeys, has_signed))
    return "this passkey was removed, or is that of another account";
  if (is_alone && !ceremony.is_verified)
    return "without a PIN or fingerprint, this passkey works only together with the password";
  if (user->disabled || !has_password(*user)) return "this account is disabled, or was reset";
  return LoginProof{LoginProof::Kind::kPasskey, use.id, ceremony.uses, std::move(*challenge)};
}

Judged judge_code(AccountService& node, const User& user, const std::string& code, Now now) {
  const Factors& factors = user.login.factors;
  if (code.size() != kTotpDigits) {
    std::string hash = auth::recovery_code_hash(user.id, code);
    if (std::ranges::count(factors.recovery_codes, hash) > 0)
      return LoginProof{LoginProof::Kind::kRecoveryCode, std::move(hash)};
    return "this is neither the six digits of an app nor a recovery code that is still unused";
  }
  if (!factors.totp) return "this account has no authenticator app; use a passkey or a recovery code";
  const std::optional<uint64_t> step = auth::totp_step(
      auth::totp_secret(user.id, factors.totp->seed, node.crypto), code, node.cluster_stamp(now).wall_ms);
  if (!step) return "the code is wrong or has expired; the clock of the app's device must be right";
  return LoginProof{LoginProof::Kind::kTotp, factors.totp->seed, *step};
}

std::variant<LoginProof, Problem> counted(AccountService& node, const Visitor& visitor, const User* user,
                                          const Guess& guess, Now now, const auto& judge) {
  if (auto problem = node.logins.begin_guess(guess, now)) return std::move(*problem);
  Judged judged = judge();
  const auto* fault = std::get_if<std::string>(&judged);
  if (auto problem = node.logins.end_guess(node.control, guess, fault == nullptr, now))
    return std::move(*problem);
  if (fault != nullptr) return login_failed(node, visitor, user, *fault, *fault);
  return std::get<LoginProof>(std::move(judged));
}

Problem ask_for_factor(const Factors& factors) {
  std::vector<json::FieldError> fields;
  if (factors.totp) fields.push_back({"code", "is missing", json::FieldFault::kMissing});
  if (!factors.passkeys.empty()) fields.push_back({"passkey", "is missing", json::FieldFault::kMissing});
  Problem problem =
      Problem::unauthenticated("second_factor_required",
                               "the password is right, and this account also needs a code or a passkey")
          .with_errors(std::move(fields));
  // A security key that stores nothing needs the id.
  for (const Passkey& key : factors.passkeys) problem.passkey_ids.push_back(json::base64url_encode(key.id));
  return problem;
}

const Object kLoginMethods{"",
                           {{"public_url", or_null(kText), "Passkeys and the provider work only there."},
                            {"passkeys", kBoolean},
                            {"provider", or_null(kText), "Its name, for people."}}};

Step get_login_methods(AccountService& node, Call&, Now) {
  const std::string& url = node.logins.settings().public_url;
  const std::optional<ProviderSetup> setup = provider_setup(node.state);
  std::string body;
  json::Writer out(body);
  json::text_or_null(out.begin_object(), "public_url", url);
  out.field("passkeys", auth::relying_party(url) && node.state.version() >= protocol::kCompanyLogin);
  json::text_or_null(out, "provider", setup && !url.empty() ? setup->settings.shown_name() : "");
  out.finish();
  return json_response(200, std::move(body));
}

const Object kPasskeyChallenge{"", {{"challenge", kText, "In base64url."}, {"rpId", kText}}};

Step make_passkey_challenge(AccountService& node, Call& call, Now now) {
  if (auto problem = no_body(call.request)) return std::move(*problem);
  std::variant<auth::RelyingParty, Problem> site = site_of_passkeys(node);
  if (auto* problem = std::get_if<Problem>(&site)) return std::move(*problem);
  std::string body;
  json::Writer(body)
      .begin_object()
      .field("challenge", auth::challenge_text(next_challenge(node, now), kPasskeyLogin, node.crypto))
      .field("rpId", std::get<auth::RelyingParty>(site).id)
      .finish();
  return json_response(200, std::move(body));
}

Step log_in_by_passkey(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_login(node, call.request)) return std::move(*problem);
  std::variant<PasskeyUse, Problem> read =
      read_body<PasskeyUse>(call.request, limits::kAccountBodyBytesMax,
                            [](json::Fields& in, PasskeyUse& use) { use = read_passkey_use(in); });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  const auto& use = std::get<PasskeyUse>(read);
  const User* user = node.state.accounts().user(use.user);
  const Visitor visitor = visitor_of(node, call);
  std::variant<LoginProof, Problem> proof =
      counted(node, visitor, user,
              {user == nullptr ? "passkey" : normal_email(user->email), visitor.client.limit_key}, now,
              [&] { return judge_passkey(node, user, use, true, now); });
  if (auto* problem = std::get_if<Problem>(&proof)) return std::move(*problem);
  const auto& shown = std::get<LoginProof>(proof);
  return open_session(node, visitor, session_for(node, visitor, *user, shown), why_used(shown));
}

const Operation kProofOperations[] = {
    {.path = "/api/v1/auth/methods",
     .id = "loginMethods",
     .summary = "How users can log in, besides with a password",
     .freshness = Freshness::kOwn,
     .results = {{200, "The methods.", object(kLoginMethods)}},
     .handler = get_login_methods},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/passkeys/challenge",
     .id = "passkeyChallenge",
     .summary = "Creates a challenge for one login with a passkey",
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "For navigator.credentials.get().", object(kPasskeyChallenge)}},
     .errors = {409},
     .handler = make_passkey_challenge},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/passkeys/login",
     .id = "passkeyLogin",
     .summary = "Logs in with a passkey alone",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kPasskeyUse)},
     .results = {{200, "As at login.", object(kTokens), "application/json", {{"Set-Cookie"}}}},
     .errors = {401, 403},
     .handler = log_in_by_passkey},
};

}  // namespace

std::string required_bytes(json::Fields& in, std::string_view name) {
  std::optional<std::string> bytes = json::base64url_decode(in.required_string(name));
  if (!bytes) in.error(name, "is not base64url without padding");
  return std::move(bytes).value_or("");
}

SecondFactor read_second_factor(json::Fields& in) {
  SecondFactor factor{auth::normal_code(in.optional_string("code", {.bytes_max = 256}).value_or("")), {}};
  in.optional_object("passkey", [&](json::Fields& use) { factor.passkey = read_passkey_use(use); });
  return factor;
}

std::variant<LoginProof, Problem> check_second_factor(AccountService& node, const Visitor& visitor,
                                                      const User& user, const SecondFactor& factor, Now now) {
  if (!user.login.factors.any()) return LoginProof{};
  if (!factor.passkey && factor.code.empty()) return ask_for_factor(user.login.factors);
  const bool is_totp = !factor.passkey && factor.code.size() == kTotpDigits;
  const Guess guess{normal_email(user.email),
                    is_totp ? std::string(auth::kTotpGuesses) + user.id : visitor.client.limit_key};
  return counted(node, visitor, &user, guess, now, [&] {
    return factor.passkey ? judge_passkey(node, &user, *factor.passkey, false, now)
                          : judge_code(node, user, factor.code, now);
  });
}

std::string why_used(const LoginProof& proof) {
  if (proof.kind == LoginProof::Kind::kTotp) return "this code was used before; wait for the next one";
  if (proof.kind == LoginProof::Kind::kRecoveryCode) return "this recovery code was used before";
  return "this answer of the passkey was used before, or the passkey has been copied";
}

std::variant<auth::RelyingParty, Problem> site_of_passkeys(const AccountService& node) {
  if (std::optional<auth::RelyingParty> site = auth::relying_party(node.logins.settings().public_url))
    return std::move(*site);
  return Problem::conflict("no_public_url",
                           "passkeys need the setting public_url, with a host name and not an IP address");
}

Challenge next_challenge(AccountService& node, Now now) {
  return auth::new_challenge(node.cluster_stamp(now).lease_ms + in_ms(limits::kChallengeLife), node.crypto);
}

std::span<const Operation> proof_operations() { return kProofOperations; }

}  // namespace patronus::api
