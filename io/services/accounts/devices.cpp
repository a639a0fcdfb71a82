// Logins of programs without a browser, after RFC 8628. The program gets a secret and shows a short code. A
// user who is logged in confirms the code, and the program exchanges its secret for a session of that user.
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "core/base/archive.h"
#include "core/state/system_data.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/challenge.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/auth/secret.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/service.h"
#include "io/services/handler_helpers.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

constexpr size_t kDeviceCodeChars = 8;

struct DeviceLogin {
  Challenge challenge;  // its id is the hash of the program's secret
  std::string address;
  std::string agent;
  std::string session;  // the id of the confirming session; empty until a user confirms

  void serialize(auto& ar) {
    ar(challenge);
    ar(address, limits::kSessionAddressBytesMax);
    ar(agent, limits::kSessionAgentBytesMax);
    ar(session, limits::kAccountIdBytesMax);
  }
};

// The short code that the user types. It has no vowels, so it can't spell a word (RFC 8628 section 6.1).
std::string code_of_device(std::string_view secret) {
  constexpr std::string_view kLetters = "BCDFGHJKLMNPQRSTVWXZ";
  std::string code = auth::sha256("code " + std::string(secret)).substr(0, kDeviceCodeChars);
  for (char& c : code) c = kLetters[static_cast<unsigned char>(c) % kLetters.size()];
  return code;
}

std::optional<DeviceLogin> device_login(const AccountService& node, const std::string& code, Now now) {
  auto login = stored_record<DeviceLogin>(node.state, kDeviceCodes, code);
  if (login && login->challenge.expires_lease_ms <= node.cluster_stamp(now).lease_ms) login.reset();
  return login;
}

// The write succeeds only if the code's key still has the revision `expected`.
ClientWrite write_of_device(const std::string& code, const DeviceLogin& login, Index expected) {
  BatchOp op = settings_batch(kDeviceCodes, code, serialized(login), expected);
  op.then.front().ttl_ms = in_ms(limits::kDeviceCodeLife);
  return write_by_node(std::move(op));
}

Step begin_device_login(AccountService& node, Call& call, Now now) {
  if (auto problem = no_body(call.request)) return std::move(*problem);
  if (auto problem = refuse_login(node, call.request)) return std::move(*problem);
  if (node.state.kv().count(kDeviceCodes) >= limits::kDeviceCodesMax)
    return Problem::unavailable("busy", "too many logins are awaiting confirmation");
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
  return Write{write_of_device(code, login, Index{0}),
               [&node, secret, code](const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kCompareFailed)
                   return Problem::unavailable("busy", "try again");
                 if (result.outcome != Outcome::kOk) return write_problem(result);
                 const std::string& site = node.logins.settings().public_url;
                 const contract::NewDevice device{.secret = secret,
                                                  .code = code.substr(0, 4) + "-" + code.substr(4),
                                                  .url = site.empty() ? "" : site + "/#/device",
                                                  .expires_in = in_ms(limits::kDeviceCodeLife) / 1000};
                 return respond_with(device, 201);
               }};
}

Problem no_such_device() {
  return Problem::not_found(
      "not_found", "no pending login matches this code; it may be mistyped, already used or expired");
}

template <bool kConfirms>
Step look_at_device(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_old_login(node, *call.caller, now)) return std::move(*problem);
  contract::DeviceCode typed;
  if (auto problem = read_into(typed, call)) return std::move(*problem);
  const std::string code = auth::normal_code(typed.code);
  const Guess guess{"device " + call.caller->user, visitor_of(node, call).client.limit_key};
  if (auto problem = node.logins.begin_guess(guess, now)) return std::move(*problem);
  std::optional<DeviceLogin> login = device_login(node, code, now);
  const bool is_repeated = login && login->session == call.caller->session;
  const bool is_right = is_repeated || (login && login->session.empty());
  if (auto problem = node.logins.end_guess(node.control, guess, is_right, now)) return std::move(*problem);
  if (!is_right) return no_such_device();
  const contract::Device device{.address = login->address, .user_agent = login->agent};
  if (!kConfirms || is_repeated) return respond_with(device);
  login->session = call.caller->session;
  return Write{write_of_device(code, *login, revision_of_key(node.state, kDeviceCodes, code)),
               [device](const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kCompareFailed) return no_such_device();
                 return result.outcome == Outcome::kOk ? Step(respond_with(device)) : write_problem(result);
               }};
}

// Wrong secrets aren't counted: nobody can guess one.
Step finish_device_login(AccountService& node, Call& call, Now now) {
  if (auto problem = refuse_login(node, call.request)) return std::move(*problem);
  contract::DeviceSecret body;
  if (auto problem = read_into(body, call)) return std::move(*problem);
  const std::optional<DeviceLogin> login = device_login(node, code_of_device(body.secret), now);
  if (!login || !auth::equal_secret(login->challenge.id, auth::sha256(body.secret)))
    return Problem::unauthenticated("login_failed", "the code has expired");
  if (login->session.empty()) return no_content();
  const Accounts& accounts = node.state.accounts();
  const std::string refusal =
      "the code has already been used, or the session that confirmed it is no longer active";
  const std::optional<Session> confirming = accounts.session(login->session);
  if (!confirming) return Problem::unauthenticated("login_failed", refusal);
  const Visitor visitor = visitor_of(node, call);
  OpenSessionOp op = session_for(node, visitor, *accounts.user(confirming->user_id),
                                 {LoginProof::Kind::kConfirmed, login->session, 0, login->challenge});
  set_mark(op.id, mark_in(login->session));
  return open_session(node, visitor, std::move(op), refusal);
}

const Operation kDeviceOperations[] = {
    {.route = contract::kBeginDeviceLogin,
     .id = "beginDeviceLogin",
     .summary = "Start a device login for a user to confirm in a browser",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kOldest,
     .results = {{201, "Started."}},
     .errors = {403, 409},
     .handler = begin_device_login},
    {.route = contract::kFindDevice,
     .id = "findDeviceLogin",
     .summary = "Look up a pending device login by its code",
     .description = kNeedsFreshLogin,
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kOldest,
     .writes = false,
     .results = {{200, "The client requesting the login."}},
     .errors = {404, 409, 429},
     .handler = look_at_device<false>},
    {.route = contract::kConfirmDevice,
     .id = "confirmDeviceLogin",
     .summary = "Authorise the client with this code to log in as the caller",
     .description = kNeedsFreshLogin,
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kOldest,
     .results = {{200, "The client requesting the login."}},
     .errors = {404, 409},
     .handler = look_at_device<true>},
    {.route = contract::kLogInDevice,
     .id = "deviceLogin",
     .summary = "Exchange a confirmed device code for a session (single use)",
     .description = "The new session can't outlive the maximum lifetime of the confirming session.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kOldest,
     .results = {{200, "Same as the login response.", {{"Set-Cookie"}}},
                 {204, "Not confirmed yet; poll again in one second."}},
     .errors = {401, 403},
     .handler = finish_device_login},
};

}  // namespace

std::span<const Operation> device_operations() { return kDeviceOperations; }

}  // namespace patronus::api
