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
             {"current", current, "Whether this is the session making the request."},
             {"created_at", created_at},
             {"last_seen", last_seen},
             {"expires_at", expires_at},
             {"idle_seconds", idle_seconds,
              "Idle timeout. The session expires early if it is inactive for this long."},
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
            {"token", token, kOptional,
             "Present instead of user and session when the caller uses an API token."}};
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
    return {{"public_url", public_url, kOrNull, "Passkeys and single sign-on work only at this URL."},
            {"passkeys", passkeys},
            {"provider", provider, kOrNull, "Display name of the identity provider."}};
  }
};

struct PasskeyChallenge {
  std::string challenge = {};
  std::string rp_id = {};

  Object table() { return {{"challenge", challenge, "Base64url-encoded."}, {"rpId", rp_id}}; }
};

struct PasskeyUse {
  std::string id = {};
  std::string user = {};
  std::string client_data = {};
  std::string authenticator_data = {};
  std::string signature = {};

  Object table() {
    return {"PasskeyUse",
            {{"id", id, "The credential's rawId. All fields are base64url-encoded."},
             {"user", user, kOptional, "The userHandle from the response. Required for passwordless login."},
             {"client_data", client_data, "The clientDataJSON from the response."},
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
    return {
        {"email", email, text(limits::kEmailBytesMax)},
        {"password", password},
        {"code", code, optional(text(256)), "A code from the user's authenticator app, or a recovery code."},
        {"passkey", passkey, kOptional, "Alternative to code."}};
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
             {"access_token", access_token, "Use with Authorization: Bearer."},
             {"token_type", token_type, one_of("Bearer")},
             {"expires_in", expires_in, "Lifetime in seconds."},
             {"session_id", session_id}}};
  }
};

struct NewDevice {
  std::string secret = {};
  std::string code = {};
  std::string url = {};
  int64_t expires_in = 0;

  Object table() {
    return {
        {"secret", secret, "Must be kept private to the requesting client."},
        {"code", code, "The code to display to the user."},
        {"url", url, kOrNull, "The page where the user enters the code: public_url followed by /#/device."},
        {"expires_in", expires_in, "Lifetime in seconds."}};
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
            {{"address", address, "The address that the client's request came from."},
             {"user_agent", user_agent}}};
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
    return {{"challenge", challenge, "The challenge from the login page URL."},
            {"url", url, "The URL to return to. Its host must be listed in PATRONUS_APP_HOSTS."}};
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
