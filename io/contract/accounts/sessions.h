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
  BODY("Session");
  std::string FIELD(id);
  bool FIELD(current, "Whether this is the session making the request.");
  Time FIELD(created_at);
  Time FIELD(last_seen);
  Time FIELD(expires_at);
  int64_t FIELD(idle_seconds, "Idle timeout. The session expires early if it is inactive for this long.");
  std::string FIELD(address);
  std::string FIELD(user_agent);
};

struct EndedSessions {
  BODY();
  uint64_t FIELD(sessions_ended);
};

struct Me {
  BODY();
  std::optional<User> FIELD(user, kOptional);
  std::optional<Session> FIELD(session, kOptional);
  std::optional<Token> FIELD(token, kOptional,
                             "Present instead of user and session when the caller uses an API token.");
};

struct PasswordChange {
  BODY();
  std::string FIELD(current_password);
  std::string FIELD(new_password);
};

struct LoginMethods {
  BODY();
  std::string FIELD(public_url, kOrNull, "Passkeys and single sign-on work only at this URL.");
  bool FIELD(passkeys);
  std::string FIELD(provider, kOrNull, "Display name of the identity provider.");
};

struct PasskeyChallenge {
  BODY();
  std::string FIELD(challenge, "Base64url-encoded.");
  std::string FIELD_AS("rpId", rp_id);
};

struct PasskeyUse {
  BODY("PasskeyUse");
  std::string FIELD(id, "The credential's rawId. All fields are base64url-encoded.");
  std::string FIELD(user, kOptional, "The userHandle from the response. Required for passwordless login.");
  std::string FIELD(client_data, "The clientDataJSON from the response.");
  std::string FIELD(authenticator_data);
  std::string FIELD(signature);
};

// No format checks at login: the response must not reveal what valid addresses or passwords look like.
struct Credentials {
  BODY();
  std::string FIELD(email, text(limits::kEmailBytesMax));
  std::string FIELD(password);
  std::string FIELD(code, optional(text(256)),
                    "A code from the user's authenticator app, or a recovery code.");
  std::optional<PasskeyUse> FIELD(passkey, kOptional, "Alternative to code.");
};

struct Tokens {
  BODY("Tokens");
  User FIELD(user);
  std::string FIELD(access_token, "Use with Authorization: Bearer.");
  std::string FIELD(token_type, one_of("Bearer"));
  int64_t FIELD(expires_in, "Lifetime in seconds.");
  std::string FIELD(session_id);
};

struct NewDevice {
  BODY();
  std::string FIELD(secret, "Must be kept private to the requesting client.");
  std::string FIELD(code, "The code to display to the user.");
  std::string FIELD(url, kOrNull,
                    "The page where the user enters the code: public_url followed by /#/device.");
  int64_t FIELD(expires_in, "Lifetime in seconds.");
};

struct DeviceCode {
  BODY();
  std::string FIELD(code, text(256));
};

struct DeviceSecret {
  BODY();
  std::string FIELD(secret, text(256));
};

struct Device {
  BODY("Device");
  std::string FIELD(address, "The address that the client's request came from.");
  std::string FIELD(user_agent);
};

// The URL that the browser must open next.
struct Redirection {
  BODY();
  std::string FIELD(location);
};

// Requests a login code, with which the browser returns to another web application after the login.
struct LoginReturn {
  BODY();
  std::string FIELD(challenge, "The challenge from the login page URL.");
  std::string FIELD(url, "The URL to return to. Its host must be listed in PATRONUS_APP_HOSTS.");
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
