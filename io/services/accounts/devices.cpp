// Logins of programs without a browser, after RFC 8628. The program gets a secret and shows a short code. A
// user who is logged in confirms the code, and the program exchanges its secret for a session of that user.
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>

#include "core/base/archive.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/challenge.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/protocols/auth/secret.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

// Has a DeviceLogin for each code, until that expires.
constexpr std::string_view kDeviceCodes = "_device-codes";
constexpr size_t kDeviceCodeChars = 8;

struct DeviceLogin {
  Challenge challenge;  // its id is the hash of the program's secret
  std::string address;
  std::string agent;
  std::string session;  // that has confirmed it; empty: none yet

  void serialize(auto& ar) {
    ar(challenge);
    ar(address, limits::kSessionAddressBytesMax);
    ar(agent, limits::kSessionAgentBytesMax);
    ar(session, limits::kAccountIdBytesMax);
  }
};

// Without vowels it spells no words (RFC 8628 section 6.1).
std::string code_of_device(std::string_view secret) {
  constexpr std::string_view kLetters = "BCDFGHJKLMNPQRSTVWXZ";
  std::string code = auth::sha256("code " + std::string(secret)).substr(0, kDeviceCodeChars);
  for (char& c : code) c = kLetters[static_cast<unsigned char>(c) % kLetters.size()];
  return code;
}

std::optional<DeviceLogin> device_login(const AccountService& node, const std::string& code, Now now) {
  const std::optional<KeyView> stored = node.state.get(kDeviceCodes, code);
  std::optional<DeviceLogin> login = stored ? deserialized<DeviceLogin>(stored->value) : std::nullopt;
  if (login && login->challenge.expires_lease_ms <= node.cluster_stamp(now).lease_ms) login.reset();
  return login;
}

// Only if nobody else has written this code meanwhile.
ClientWrite write_of_device(const std::string& code, const DeviceLogin& login, Index expected) {
  BatchOp op = settings_batch(kDeviceCodes, code, serialized(login), expected);
  op.then.front().ttl_ms = in_ms(limits::kDeviceCodeLife);
  ClientWrite write;
  write.op = std::move(op);
  return write;
}

std::variant<std::string, Problem> only_field(const http::Request& request, std::string_view name) {
  return read_body<std::string>(
      request, limits::kAccountBodyBytesMax,
      [&](json::Fields& in, std::string& text) { text = in.required_string(name, {.bytes_max = 256}); });
}

const Object kNewDevice{"",
                        {{"secret", kText, "Only for this program."},
                         {"code", kText, "To show to the user."},
                         {"url", or_null(kText), "Where to enter it: public_url with /#/device."},
                         {"expires_in", kInteger, "In seconds."}}};

Step begin_device_login(AccountService& node, Call& call, Now now) {
  if (auto problem = no_body(call.request)) return std::move(*problem);
  if (auto problem = refuse_login(node, call.request)) return std::move(*problem);
  if (auto problem = refuse_version_one(node.state)) return std::move(*problem);
  if (node.state.kv().count(kDeviceCodes) >= limits::kDeviceCodesMax)
    return Problem::unavailable("busy", "too many logins wait to be confirmed");
  const std::string secret = auth::new_id(node.crypto);
  const std::string code = code_of_device(secret);
  const Visitor visitor = visitor_of(node, call);
  // Anybody may ask for this write, so it counts like a wrong password from that address.
  const Guess guess{"device", visitor.client.limit_key};
  if (auto problem = node.logins.begin_guess(guess, now)) return std::move(*problem);
  if (auto problem = node.logins.end_guess(node.control, guess, false, now)) return std::move(*problem);
  const DeviceLogin login{
      {auth::sha256(secret), node.cluster_stamp(now).lease_ms + in_ms(limits::kDeviceCodeLife)},
      visitor.client.address.substr(0, limits::kSessionAddressBytesMax),
      visitor.agent,
      ""};
  return Write{
      write_of_device(code, login, Index{0}), [&node, secret, code](const WriteResult& result, Now) -> Step {
        if (result.outcome == Outcome::kCompareFailed) return Problem::unavailable("busy", "try again");
        if (result.outcome != Outcome::kOk) return write_problem(result);
        const std::string& site = node.logins.settings().public_url;
        std::string body;
        json::Writer out(body);
        out.begin_object().field("secret", secret).field("code", code.substr(0, 4) + "-" + code.substr(4));
        json::text_or_null(out, "url", site.empty() ? "" : site + "/#/device");
        out.field("expires_in", in_ms(limits::kDeviceCodeLife) / 1000).finish();
        return json_response(201, std::move(body));
      }};
}

const Object kDeviceCode{"", {{"code", kText}}};
const Object kDevice{"Device",
                     {{"address", kText, "From which the program has asked."}, {"user_agent", kText}}};

Problem no_such_device() {
  return Problem::not_found("not_found",
                            "no login waits with this code; it is mistyped, used, or has expired");
}

template <bool kConfirms>
Step look_at_device(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_old_login(node, *call.caller, now)) return std::move(*problem);
  std::variant<std::string, Problem> typed = only_field(call.request, "code");
  if (auto* wrong = std::get_if<Problem>(&typed)) return std::move(*wrong);
  const std::string code = auth::normal_code(std::get<std::string>(typed));
  const Guess guess{"device " + call.caller->user, visitor_of(node, call).client.limit_key};
  if (auto problem = node.logins.begin_guess(guess, now)) return std::move(*problem);
  std::optional<DeviceLogin> login = device_login(node, code, now);
  const bool is_repeated = login && login->session == call.caller->session;
  const bool is_right = is_repeated || (login && login->session.empty());
  if (auto problem = node.logins.end_guess(node.control, guess, is_right, now)) return std::move(*problem);
  if (!is_right) return no_such_device();
  std::string body;
  json::Writer(body)
      .begin_object()
      .field("address", login->address)
      .field("user_agent", login->agent)
      .finish();
  if (!kConfirms || is_repeated) return json_response(200, std::move(body));
  login->session = call.caller->session;
  return Write{write_of_device(code, *login, revision_of_key(node.state, kDeviceCodes, code)),
               [body](const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kCompareFailed) return no_such_device();
                 return result.outcome == Outcome::kOk ? Step(json_response(200, body))
                                                       : write_problem(result);
               }};
}

const Object kDeviceSecret{"", {{"secret", kText}}};

// Wrong secrets aren't counted: nobody can guess one.
Step finish_device_login(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_login(node, call.request)) return std::move(*problem);
  std::variant<std::string, Problem> read = only_field(call.request, "secret");
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  const auto& secret = std::get<std::string>(read);
  const std::optional<DeviceLogin> login = device_login(node, code_of_device(secret), now);
  if (!login || !auth::equal_secret(login->challenge.id, auth::sha256(secret)))
    return Problem::unauthenticated("login_failed", "the code has expired");
  if (login->session.empty()) return no_content();
  const Accounts& accounts = node.state.accounts();
  const std::string refusal = "the code was used before, or the session that has confirmed it has ended";
  const std::optional<Session> confirming = accounts.session(login->session);
  if (!confirming) return Problem::unauthenticated("login_failed", refusal);
  const Visitor visitor = visitor_of(node, call);
  OpenSessionOp op = session_for(node, visitor, *accounts.user(confirming->user_id),
                                 {LoginProof::Kind::kConfirmed, login->session, 0, login->challenge});
  set_mark(op.id, mark_in(login->session));
  return open_session(node, visitor, std::move(op), refusal);
}

const Operation kDeviceOperations[] = {
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/devices",
     .id = "beginDeviceLogin",
     .summary = "Begins a login that a user confirms in a browser",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .results = {{201, "Begun.", object(kNewDevice)}},
     .errors = {403, 409},
     .handler = begin_device_login},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/devices/find",
     .id = "findDeviceLogin",
     .summary = "Tells which program waits with this code",
     .description = kNeedsFreshLogin,
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .body = {object(kDeviceCode)},
     .results = {{200, "The program.", object(kDevice)}},
     .errors = {404, 409, 429},
     .handler = look_at_device<false>},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/devices/confirm",
     .id = "confirmDeviceLogin",
     .summary = "Lets the program with this code log in as the caller",
     .description = kNeedsFreshLogin,
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kDeviceCode)},
     .results = {{200, "The program.", object(kDevice)}},
     .errors = {404, 409},
     .handler = look_at_device<true>},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/devices/login",
     .id = "deviceLogin",
     .summary = "Logs in, once, if the code was confirmed",
     .description = "The session lasts no longer than the confirming one could.",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kDeviceSecret)},
     .results = {{200, "As at login.", object(kTokens), "application/json", {{"Set-Cookie"}}},
                 {204, "Nobody has confirmed it yet; ask again in a second."}},
     .errors = {401, 403},
     .handler = finish_device_login},
};

}  // namespace

std::span<const Operation> device_operations() { return kDeviceOperations; }

}  // namespace patronus::api
