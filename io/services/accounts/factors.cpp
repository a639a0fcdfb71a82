// A user's second factors: an authenticator app, passkeys and recovery codes.
#include <qrencode.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/challenge.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/public_keys.h"
#include "io/services/accounts/proofs.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

const Object kOwnPasskey{"", {{"id", kText}, {"name", kText}, {"created_at", kTime}}};
const Object kFactors{"Factors",
                      {{"totp", kBoolean},
                       {"passkeys", list_of(kOwnPasskey)},
                       {"recovery_codes", kInteger, "How many are unused."}}};
const Object kRecoveryCodes{"RecoveryCodes",
                            {{"recovery_codes", list_of(kText),
                              "Shown only here. Empty unless they are new, as with the first factor."}}};

const User& own_user(const AccountService& node, const Call& call) {
  return *node.state.accounts().user(call.caller->user);
}

Step get_factors(AccountService& node, Call& call, Now) {
  const Factors& factors = own_user(node, call).login.factors;
  std::string body;
  json::Writer out(body);
  out.begin_object().field("totp", factors.totp.has_value()).begin_array("passkeys");
  for (const Passkey& key : factors.passkeys) {
    out.begin_object().field("id", json::base64url_encode(key.id)).field("name", key.name);
    out.field("created_at", rfc3339(key.created_wall_ms)).end();
  }
  out.end().field("recovery_codes", factors.recovery_codes.size()).finish();
  return json_response(200, std::move(body));
}

// Calls `kChange` if the caller may change the own factors.
template <Step (*kChange)(AccountService&, Call&, Now)>
Step if_fresh(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_provider_user(own_user(node, call))) return std::move(*problem);
  if (auto problem = refuse_old_login(node, *call.caller, now)) return std::move(*problem);
  return kChange(node, call, now);
}

ChangeFactorsOp change_by(const Call& call) { return {call.caller->user, call.caller->session}; }

// A challenge is for one kind of factor in one session.
std::string purpose_of(std::string_view kind, const Call& call) {
  return "add " + std::string(kind) + " in " + call.caller->session;
}

Problem attempt_is_over() {
  return Problem::conflict("challenge_used", "this attempt was finished before, or has expired; begin again");
}

Problem factor_problem(const WriteResult& result) {
  if (result.outcome == Outcome::kSuperseded) return attempt_is_over();
  if (result.outcome == Outcome::kExists)
    return Problem::conflict("passkey_exists", "you have this passkey already");
  if (result.outcome == Outcome::kNotFound) return Problem::not_found("not_found", "you have no such factor");
  return account_problem(result);
}

// The response can't be kept for an Idempotency-Key, since the log must not have the codes.
Step write_with_codes(AccountService& node, const Call& call, ChangeFactorsOp&& op) {
  std::vector<std::string> codes;
  while (codes.size() < limits::kRecoveryCodes) {
    codes.push_back(auth::new_recovery_code(node.crypto));
    op.recovery_codes.push_back(auth::recovery_code_hash(op.user_id, codes.back()));
  }
  return AccountWriter{call.caller}.write(std::move(op), UserRole::kMember,
                                          [codes](const WriteResult& result, Now) -> Step {
                                            if (result.outcome != Outcome::kOk) return factor_problem(result);
                                            std::string body;
                                            json::Writer out(body);
                                            out.begin_object().begin_array("recovery_codes");
                                            for (const std::string& code : codes) {
                                              if (result.number == 1) out.value(code);
                                            }
                                            out.finish();
                                            return json_response(201, std::move(body));
                                          });
}

Step write_removal(const Call& call, ChangeFactorsOp&& op) {
  return AccountWriter{call.caller}.write(
      std::move(op), UserRole::kMember, [](const WriteResult& result, Now) {
        return result.outcome == Outcome::kOk ? Step(no_content()) : factor_problem(result);
      });
}

void put_qr_code(json::Writer& out, const std::string& text) {
  const std::unique_ptr<QRcode, decltype(&QRcode_free)> code(
      QRcode_encodeString8bit(text.c_str(), 0, QR_ECLEVEL_M), QRcode_free);
  const size_t width = code ? static_cast<size_t>(code->width) : 0;
  out.begin_array("qr_code");
  for (size_t y = 0; y < width; ++y) {
    std::string row;
    for (size_t x = 0; x < width; ++x) row += (code->data[y * width + x] & 1U) != 0 ? '1' : '0';
    out.value(row);
  }
  out.end();
}

const Object kTotpSecret{"",
                         {{"challenge", kText},
                          {"secret", kText, "In base32, to type into the app."},
                          {"uri", kText},
                          {"qr_code", list_of(kText), "Of the URI, as rows in which 1 is dark."}}};

Step make_totp_secret(AccountService& node, Call& call, Now now) {
  if (auto problem = no_body(call.request)) return std::move(*problem);
  const User& user = own_user(node, call);
  const Challenge challenge = next_challenge(node, now);
  const std::string secret = auth::totp_secret(user.id, challenge.id, node.crypto);
  const std::optional<auth::RelyingParty> site = auth::relying_party(node.logins.settings().public_url);
  const std::string uri = auth::totp_uri(secret, site ? site->id : "Patronus", user.email);
  std::string body;
  json::Writer out(body);
  out.begin_object().field("challenge",
                           auth::challenge_text(challenge, purpose_of("totp", call), node.crypto));
  put_qr_code(out.field("secret", auth::base32(secret)).field("uri", uri), uri);
  out.finish();
  return json_response(200, std::move(body));
}

struct TotpBody {
  std::string challenge;
  std::string code;
};
const Object kNewTotp{"", {{"challenge", kText}, {"code", kText, "The app's present one."}}};

// Wrong codes aren't counted, since this session was told the secret.
Step add_totp(AccountService& node, Call& call, Now now) {
  std::variant<TotpBody, Problem> read =
      read_body<TotpBody>(call.request, limits::kAccountBodyBytesMax, [](json::Fields& in, TotpBody& body) {
        body = {in.required_string("challenge"), in.required_string("code")};
      });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  const auto& body = std::get<TotpBody>(read);
  const Stamp time = node.cluster_stamp(now);
  const std::optional<Challenge> challenge =
      auth::read_challenge(body.challenge, purpose_of("totp", call), time.lease_ms, node.crypto);
  if (!challenge) return attempt_is_over();
  const std::optional<uint64_t> step = auth::totp_step(
      auth::totp_secret(call.caller->user, challenge->id, node.crypto), body.code, time.wall_ms);
  if (!step) {
    return Problem::invalid("invalid_fields", "the body has fields that won't do")
        .with_errors({{"code", "is wrong or has expired; the clock of the app's device must be right"}});
  }
  ChangeFactorsOp op = change_by(call);
  op.totp = {challenge->id, *step};
  op.challenge = *challenge;
  return write_with_codes(node, call, std::move(op));
}

Step remove_totp(AccountService&, Call& call, Now) {
  ChangeFactorsOp op = change_by(call);
  op.drops_totp = true;
  return write_removal(call, std::move(op));
}

const Object kPasskeyOptions{"", {{"challenge", kText}}, nullptr, true};

Step make_passkey_options(AccountService& node, Call& call, Now now) {
  if (auto problem = no_body(call.request)) return std::move(*problem);
  std::variant<auth::RelyingParty, Problem> site = site_of_passkeys(node);
  if (auto* problem = std::get_if<Problem>(&site)) return std::move(*problem);
  const User& user = own_user(node, call);
  if (user.login.factors.passkeys.size() >= limits::kPasskeysMax)
    return Problem::conflict("too_many_passkeys", "you have ten passkeys; remove one first");
  std::string body;
  json::Writer out(body);
  out.begin_object().field(
      "challenge", auth::challenge_text(next_challenge(node, now), purpose_of("passkey", call), node.crypto));
  out.begin_object("rp").field("id", std::get<auth::RelyingParty>(site).id).field("name", "Patronus").end();
  out.begin_object("user").field("id", json::base64url_encode(user.id)).field("name", user.email);
  out.field("displayName", user.name).end().begin_array("pubKeyCredParams");
  // ES256, EdDSA and RS256.
  for (const int algorithm : {-7, -8, -257})
    out.begin_object().field("type", "public-key").field("alg", algorithm).end();
  out.end().begin_array("excludeCredentials");
  for (const Passkey& key : user.login.factors.passkeys)
    out.begin_object().field("type", "public-key").field("id", json::base64url_encode(key.id)).end();
  out.end().begin_object("authenticatorSelection").field("residentKey", "preferred");
  out.field("requireResidentKey", false).field("userVerification", "preferred").finish();
  return json_response(200, std::move(body));
}

struct PasskeyBody {
  Passkey key;
  std::string client_data;
  std::string authenticator_data;
};
const Object kNewPasskey{
    "",
    {{"name", text(limits::kPasskeyNameBytesMax)},
     {"client_data", kText, "The response's clientDataJSON. This and the next are in base64url."},
     {"authenticator_data", kText, "From getAuthenticatorData()."},
     {"public_key", kText, "From getPublicKey()."}}};

void read_new_passkey(json::Fields& in, PasskeyBody& body) {
  body.key.name =
      trimmed(in.required_string("name", {.bytes_min = 1, .bytes_max = limits::kPasskeyNameBytesMax}));
  body.client_data = required_bytes(in, "client_data");
  body.authenticator_data = required_bytes(in, "authenticator_data");
  body.key.public_key = required_bytes(in, "public_key");
  const bool is_key =
      body.key.public_key.size() <= limits::kPasskeyBytesMax && auth::kind_of_key(body.key.public_key);
  if (in.errors().empty() && !is_key)
    in.error("public_key", "is no key of P-256, Ed25519, or RSA with 2,048 to 4,096 bits");
}

Step add_passkey(AccountService& node, Call& call, Now now) {
  std::variant<auth::RelyingParty, Problem> site = site_of_passkeys(node);
  if (auto* problem = std::get_if<Problem>(&site)) return std::move(*problem);
  std::variant<PasskeyBody, Problem> read =
      read_body<PasskeyBody>(call.request, limits::kAccountBodyBytesMax, read_new_passkey);
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  auto& body = std::get<PasskeyBody>(read);
  std::variant<auth::Ceremony, std::string> checked =
      auth::read_ceremony(auth::Ceremony::Kind::kCreation, std::get<auth::RelyingParty>(site),
                          body.client_data, body.authenticator_data);
  if (auto* fault = std::get_if<std::string>(&checked))
    return Problem::invalid("invalid_passkey", std::move(*fault));
  const auto& ceremony = std::get<auth::Ceremony>(checked);
  const std::optional<Challenge> challenge = auth::read_challenge(
      ceremony.challenge, purpose_of("passkey", call), node.cluster_stamp(now).lease_ms, node.crypto);
  if (!challenge) return attempt_is_over();
  body.key.id = ceremony.passkey_id;
  body.key.uses = ceremony.uses;
  ChangeFactorsOp op = change_by(call);
  op.passkey = std::move(body.key);
  op.challenge = *challenge;
  return write_with_codes(node, call, std::move(op));
}

Step remove_passkey(AccountService&, Call& call, Now) {
  ChangeFactorsOp op = change_by(call);
  op.drops_passkey = json::base64url_decode(call.request.segments[4]).value_or("");
  if (op.drops_passkey.empty() || op.drops_passkey.size() > limits::kPasskeyIdBytesMax)
    return factor_problem(refused(Outcome::kNotFound));
  return write_removal(call, std::move(op));
}

Step replace_recovery_codes(AccountService& node, Call& call, Now) {
  if (auto problem = no_body(call.request)) return std::move(*problem);
  return write_with_codes(node, call, change_by(call));
}

Step remove_factors_of_user(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_old_login(node, *call.caller, now)) return std::move(*problem);
  const User* user = node.state.accounts().user(call.request.segments[3]);
  if (user == nullptr) return no_such_user();
  if (auto problem = refuse_provider_user(*user)) return std::move(*problem);
  UpdateUserOp op;
  op.id = user->id;
  op.drops_factors = true;
  return AccountWriter{call.caller}.write(
      std::move(op), UserRole::kAdmin,
      [&node](const WriteResult& result, Now) { return user_result(node, 200, result); });
}

// A change of the caller's own factors.
Operation own_change(Operation operation) noexcept {
  operation.description = kNeedsFreshLogin;
  operation.need = Need::kMember;
  operation.programs = Programs::kNone;
  operation.freshness = Freshness::kCaughtUp;
  operation.precedes_factor = true;
  return operation;
}

const Operation kOwnFactorChanges[] = {
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/totp/secret",
     .id = "totpSecret",
     .summary = "Creates a secret for an authenticator app, and stores nothing yet",
     .results = {{200, "The secret.", object(kTotpSecret)}},
     .errors = {409},
     .handler = if_fresh<make_totp_secret>},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/totp",
     .id = "addTotp",
     .summary = "Adds the authenticator app that has this secret, instead of an earlier one",
     .writes = true,
     .body = {object(kNewTotp)},
     .results = {{201, "Added.", object(kRecoveryCodes)}},
     .errors = {409},
     .handler = if_fresh<add_totp>},
    {.method = http::Method::kDelete,
     .path = "/api/v1/auth/totp",
     .id = "removeTotp",
     .summary = "Removes the caller's authenticator app",
     .writes = true,
     .results = {{204, "Removed."}},
     .errors = {404, 409},
     .handler = if_fresh<remove_totp>},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/passkeys/options",
     .id = "passkeyOptions",
     .summary = "Creates the options for a new passkey",
     .results = {{200, "PublicKeyCredentialCreationOptionsJSON of WebAuthn.", object(kPasskeyOptions)}},
     .errors = {409},
     .handler = if_fresh<make_passkey_options>},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/passkeys",
     .id = "addPasskey",
     .summary = "Adds the passkey that was created with these options",
     .writes = true,
     .body = {object(kNewPasskey)},
     .results = {{201, "Added.", object(kRecoveryCodes)}},
     .errors = {409},
     .handler = if_fresh<add_passkey>},
    {.method = http::Method::kDelete,
     .path = "/api/v1/auth/passkeys/{id}",
     .id = "removePasskey",
     .summary = "Removes a passkey of the caller",
     .writes = true,
     .results = {{204, "Removed."}},
     .errors = {404, 409},
     .handler = if_fresh<remove_passkey>},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/recovery-codes",
     .id = "replaceRecoveryCodes",
     .summary = "Replaces the recovery codes of a caller who has a second factor",
     .writes = true,
     .results = {{201, "The new ones.", object(kRecoveryCodes)}},
     .errors = {404, 409},
     .handler = if_fresh<replace_recovery_codes>},
};

const Operation kOtherFactorOperations[] = {
    {.path = "/api/v1/auth/factors",
     .id = "factors",
     .summary = "The caller's second factors",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .precedes_factor = true,
     .results = {{200, "The factors.", object(kFactors)}},
     .handler = get_factors},
    {.method = http::Method::kDelete,
     .path = "/api/v1/users/{id}/factors",
     .id = "removeFactors",
     .summary = "Removes all second factors of a user, and ends the user's sessions",
     .description = kNeedsFreshLogin,
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .results = {{200, "The user.", object(kUser), "application/json", {kEtag}}},
     .errors = {404, 409},
     .handler = remove_factors_of_user},
};

}  // namespace

std::span<const Operation> factor_operations() {
  static const std::vector<Operation> kAll = [] {
    std::vector<Operation> all(std::begin(kOtherFactorOperations), std::end(kOtherFactorOperations));
    for (const Operation& change : kOwnFactorChanges) all.push_back(own_change(change));
    return all;
  }();
  return kAll;
}

}  // namespace patronus::api
