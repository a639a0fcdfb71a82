// A user's data for logging in to web applications: a username, personal tokens, and the times of the latest
// logins. It is part of the user's row, so it is backed up and deleted with the user.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "core/state/rights/limits.h"
#include "core/state/rights/role.h"

namespace patronus {

// Identifies an application by name and creation time, since a later application may get the same name.
struct ChosenApplication {
  std::string name;
  int64_t created_wall_ms = 0;

  void serialize(auto& ar) {
    ar(name, limits::kNamespaceBytesMax);
    ar(created_wall_ms);
  }
  friend bool operator==(const ChosenApplication&, const ChosenApplication&) = default;
};

// A token that authenticates as its user at the login of the listed applications, and nowhere else.
struct PersonalToken {
  std::string id;  // derived from the secret, which it doesn't reveal
  std::string name;
  std::vector<ChosenApplication> applications;
  int64_t created_wall_ms = 0;
  int64_t expires_wall_ms = 0;
  bool has_factor = false;  // the session that created the token had used a second factor
  int64_t used_wall_ms = 0;

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(name, limits::kApiTokenNameBytesMax);
    ar(applications, limits::kPersonalTokenApplicationsMax, 12);
    ar.time(created_wall_ms);
    ar.time(expires_wall_ms);
    ar(has_factor);
    ar.time(used_wall_ms);
  }
  friend bool operator==(const PersonalToken&, const PersonalToken&) = default;
};

struct ApplicationUse {
  std::string application;
  int64_t wall_ms = 0;

  void serialize(auto& ar) {
    ar(application, limits::kNamespaceBytesMax);
    ar.time(wall_ms);
  }
  friend bool operator==(const ApplicationUse&, const ApplicationUse&) = default;
};

// Restrictions on a user's existing credentials, from protocol::kClosedAccess on.
struct CredentialLimits {
  // The ids of passkeys that were added before the last password reset. An intruder may have added them, so
  // each must be used once together with the new password before it works alone.
  std::vector<std::string> doubted_passkeys = {};
  int64_t provider_wall_ms = 0;  // the latest login at the identity provider; personal tokens depend on it

  void serialize(auto& ar) {
    ar(doubted_passkeys, limits::kPasskeysMax, 4, limits::kPasskeyIdBytesMax);
    ar.time(provider_wall_ms);
  }
  friend bool operator==(const CredentialLimits&, const CredentialLimits&) = default;
};

struct UserAccess {
  std::string username = {};  // empty below protocol::kUsernames
  std::vector<PersonalToken> tokens = {};
  std::vector<ApplicationUse> uses = {};  // the latest last
  // The ids of sessions for which the provider has reported a second factor; some may have ended.
  std::vector<std::string> factor_sessions = {};
  CredentialLimits credentials = {};

  void serialize(auto& ar) {
    ar(username, limits::kUsernameBytesMax);
    ar(tokens, limits::kPersonalTokensMax, 37);
    ar(uses, limits::kApplicationUsesMax, 12);
    ar(factor_sessions, limits::kSessionsPerUserMax, 4, limits::kAccountIdBytesMax);
    if (ar.has(protocol::kClosedAccess)) ar.last_struct(credentials);
  }
  friend bool operator==(const UserAccess&, const UserAccess&) = default;
};

}  // namespace patronus
