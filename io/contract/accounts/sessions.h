// Sessions, and the ways to log in.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/limits.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/accounts/users.h"

namespace patronus::contract {

struct Session {
  std::string id = {};
  bool current = false;
  Time created_at = {};
  Time last_seen = {};
  Time expires_at = {};
  int64_t idle_seconds = 0;
  std::string address = {};
  std::string user_agent = {};

  Object table() {
    return {"Session",
            {{"id", id},
             {"current", current, "The session of this request."},
             {"created_at", created_at},
             {"last_seen", last_seen},
             {"expires_at", expires_at},
             {"idle_seconds", idle_seconds, "It ends earlier if it isn't used for so long."},
             {"address", address},
             {"user_agent", user_agent}}};
  }
};

struct EndedSessions {
  uint64_t sessions_ended = 0;

  Object table() { return {{"sessions_ended", sessions_ended}}; }
};

struct Me {
  std::optional<User> user = {};
  std::optional<Session> session = {};
  std::optional<Token> token = {};

  Object table() {
    return {{"user", user, kOptional},
            {"session", session, kOptional},
            {"token", token, kOptional, "Of a program, instead of the others."}};
  }
};

struct PasswordChange {
  std::string current_password = {};
  std::string new_password = {};

  Object table() { return {{"current_password", current_password}, {"new_password", new_password}}; }
};

struct LoginMethods {
  std::string public_url = {};
  bool passkeys = false;
  std::string provider = {};

  Object table() {
    return {{"public_url", public_url, kOrNull, "Passkeys and the provider work only there."},
            {"passkeys", passkeys},
            {"provider", provider, kOrNull, "Its name, for people."}};
  }
};

struct PasskeyChallenge {
  std::string challenge = {};
  std::string rp_id = {};

  Object table() { return {{"challenge", challenge, "In base64url."}, {"rpId", rp_id}}; }
};

struct PasskeyUse {
  std::string id = {};
  std::string user = {};
  std::string client_data = {};
  std::string authenticator_data = {};
  std::string signature = {};

  Object table() {
    return {"PasskeyUse",
            {{"id", id, "The credential's rawId. All fields are in base64url."},
             {"user", user, kOptional, "The response's userHandle; needed without a password."},
             {"client_data", client_data, "Its clientDataJSON."},
             {"authenticator_data", authenticator_data},
             {"signature", signature}}};
  }
};

// No format checks at login: the answer must not reveal what valid addresses or passwords look like.
struct Credentials {
  std::string email = {};
  std::string password = {};
  std::string code = {};
  std::optional<PasskeyUse> passkey = {};

  Object table() {
    return {{"email", email, text(limits::kEmailBytesMax)},
            {"password", password},
            {"code", code, optional(text(256)), "Of the user's authenticator app, or a recovery code."},
            {"passkey", passkey, kOptional, "Instead of a code."}};
  }
};

struct Tokens {
  User user = {};
  std::string access_token = {};
  std::string token_type = {};
  int64_t expires_in = 0;
  std::string session_id = {};

  Object table() {
    return {"Tokens",
            {{"user", user},
             {"access_token", access_token, "For Authorization: Bearer."},
             {"token_type", token_type, one_of("Bearer")},
             {"expires_in", expires_in, "In seconds."},
             {"session_id", session_id}}};
  }
};

struct NewDevice {
  std::string secret = {};
  std::string code = {};
  std::string url = {};
  int64_t expires_in = 0;

  Object table() {
    return {{"secret", secret, "Only for this program."},
            {"code", code, "To show to the user."},
            {"url", url, kOrNull, "Where to enter it: public_url with /#/device."},
            {"expires_in", expires_in, "In seconds."}};
  }
};

struct DeviceCode {
  std::string code = {};

  Object table() { return {{"code", code, text(256)}}; }
};

struct DeviceSecret {
  std::string secret = {};

  Object table() { return {{"secret", secret, text(256)}}; }
};

struct Device {
  std::string address = {};
  std::string user_agent = {};

  Object table() {
    return {"Device",
            {{"address", address, "From which the program has asked."}, {"user_agent", user_agent}}};
  }
};

// Where the browser goes next.
struct Redirection {
  std::string location = {};

  Object table() { return {{"location", location}}; }
};

// For a login at another application.
struct LoginReturn {
  std::string challenge = {};
  std::string url = {};

  Object table() {
    return {{"challenge", challenge, "From the address of the login page."},
            {"url", url, "The page to return to, at a host in PATRONUS_APP_HOSTS."}};
  }
};

constexpr Route<Me> kGetMe{"/api/v1/auth/me"};
constexpr Route<List<Session>> kListSessions{"/api/v1/auth/sessions"};
constexpr Route<EndedSessions> kEndOtherSessions{kListSessions.path, Method::kDelete};
constexpr Route<> kEndSession{"/api/v1/auth/sessions/{id}", Method::kDelete};
constexpr Route<List<Session>> kListUserSessions{"/api/v1/users/{id}/sessions"};
constexpr Route<EndedSessions> kEndUserSessions{kListUserSessions.path, Method::kDelete};
constexpr Route<EndedSessions, PasswordChange> kChangePassword{"/api/v1/auth/change-password", Method::kPost};
constexpr Route<LoginMethods> kGetLoginMethods{"/api/v1/auth/methods"};
constexpr Route<Tokens, Credentials> kLogIn{"/api/v1/auth/login", Method::kPost};
constexpr Route<Tokens> kRefresh{"/api/v1/auth/refresh", Method::kPost};
constexpr Route<> kLogOut{"/api/v1/auth/logout", Method::kPost};
constexpr Route<PasskeyChallenge> kBeginPasskeyLogin{"/api/v1/auth/passkeys/challenge", Method::kPost};
constexpr Route<Tokens, PasskeyUse> kLogInByPasskey{"/api/v1/auth/passkeys/login", Method::kPost};
constexpr Route<NewDevice> kBeginDeviceLogin{"/api/v1/auth/devices", Method::kPost};
constexpr Route<Device, DeviceCode> kFindDevice{"/api/v1/auth/devices/find", Method::kPost};
constexpr Route<Device, DeviceCode> kConfirmDevice{"/api/v1/auth/devices/confirm", Method::kPost};
constexpr Route<Tokens, DeviceSecret> kLogInDevice{"/api/v1/auth/devices/login", Method::kPost};
constexpr Route<Redirection, LoginReturn> kCreateLoginCode{"/api/v1/auth/login-codes", Method::kPost};

}  // namespace patronus::contract
