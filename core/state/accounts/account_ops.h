// Operations on users, sessions and signing keys, as they are in the log. The node that takes the request
// does everything that needs randomness, a secret or a clock of its own. The log has only the results.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/accounts/login_state.h"
#include "core/state/accounts/user_access.h"
#include "core/state/rights/role.h"

namespace patronus {

// Creates a user who can log in. The password is in its stored form, made and checked outside the core.
struct CreateUserOp {
  static constexpr uint8_t kTag = 0;
  std::string id;
  std::string email;  // unique; compared byte by byte, so the caller normalizes it
  std::string name;
  UserRole role = UserRole::kViewer;
  std::string password;
  bool first = false;         // only if there is no user yet
  std::string username = {};  // empty: it is derived from the address (usernames.h)

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(email, limits::kEmailBytesMax);
    ar(name, limits::kUserNameBytesMax);
    serialize_role(ar, role);
    ar(password, limits::kStoredPasswordBytesMax);
    ar(first);
    ar.added(protocol::kUsernames, username, limits::kUsernameBytesMax);
  }
  friend bool operator==(const CreateUserOp&, const CreateUserOp&) = default;
};
struct UpdateUserOp {
  static constexpr uint8_t kTag = 1;
  std::string id;
  std::optional<std::string> email;
  std::optional<std::string> name;
  std::optional<UserRole> role;
  std::optional<bool> disabled;         // disabling a user ends all sessions of that user
  std::optional<std::string> password;  // set by an administrator; ends all sessions of the user
  std::optional<Index> expected;        // mod_revision
  bool drops_factors = false;           // also ends all sessions of the user
  std::string username = {};            // empty: it stays
  bool keeps_tokens = false;            // the caller takes over the API tokens that the user has created

  // The user's sessions and personal tokens.
  [[nodiscard]] bool ends_logins() const { return disabled.value_or(false) || password || drops_factors; }

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(email, limits::kEmailBytesMax);
    ar(name, limits::kUserNameBytesMax);
    ar.compact(role, last_role_of(ar));
    if (role == UserRole::kMember) ar.needs(protocol::kNamespaces);
    ar.compact(disabled, true);
    ar(password, limits::kStoredPasswordBytesMax);
    ar(expected);
    ar.added(protocol::kCompanyLogin, drops_factors);
    ar.added(protocol::kUsernames, username, limits::kUsernameBytesMax);
    ar.added(protocol::kClosedAccess, keeps_tokens);
  }
  friend bool operator==(const UpdateUserOp&, const UpdateUserOp&) = default;
};
struct DeleteUserOp {
  static constexpr uint8_t kTag = 2;
  std::string id;
  std::optional<Index> expected;
  bool revokes_tokens = false;  // all that the user has created, even those of programs
  bool keeps_tokens = false;    // the caller takes them over

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(expected);
    ar.added(protocol::kWholeRemovals, revokes_tokens);
    ar.added(protocol::kClosedAccess, keeps_tokens);
  }
  friend bool operator==(const DeleteUserOp&, const DeleteUserOp&) = default;
};
// A user changes their own password. All their sessions end, except `keep_session`.
struct SetPasswordOp {
  static constexpr uint8_t kTag = 3;
  std::string user_id;
  std::string password;
  uint64_t expected_version = 0;  // of the password that was checked
  std::string keep_session;

  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar(password, limits::kStoredPasswordBytesMax);
    ar(expected_version);
    ar(keep_session, limits::kAccountIdBytesMax);
  }
  friend bool operator==(const SetPasswordOp&, const SetPasswordOp&) = default;
};

// Opens a session, after a login that was checked against this version of the password.
struct OpenSessionOp {
  static constexpr uint8_t kTag = 4;
  std::string id;
  std::string user_id;
  uint64_t password_version = 0;
  int64_t idle_ms = 0;  // ends after so much lease time without use
  int64_t life_ms = 0;  // ends after so much lease time even if it is used
  std::string address;
  std::string agent;
  // A session that another one has confirmed begins and ends no later than that one.
  LoginProof proof = {};
  bool has_provider_factor = false;  // the provider has reported a second factor

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(user_id, limits::kAccountIdBytesMax);
    ar(password_version);
    ar.time(idle_ms);
    ar.time(life_ms);
    ar.check(idle_ms > 0 && life_ms > 0);
    ar(address, limits::kSessionAddressBytesMax);
    ar(agent, limits::kSessionAgentBytesMax);
    ar.added(protocol::kCompanyLogin, proof);
    ar.added(protocol::kLoginConditions, has_provider_factor);
  }
  friend bool operator==(const OpenSessionOp&, const OpenSessionOp&) = default;
};
// Compares and swaps the session's generation, which the refresh token names. The previous generation is also
// accepted for a moment: two tabs may refresh at once, or a client may have lost the response. A token that
// was even older when it was presented was stolen, and the session ends. A request that was only delayed does
// no harm.
struct RefreshSessionOp {
  static constexpr uint8_t kTag = 5;
  std::string id;
  uint64_t generation = 0;
  int64_t presented_lease_ms = 0;  // see presented_lease_ms() in accounts.h

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(generation);
    ar.time(presented_lease_ms);
  }
  friend bool operator==(const RefreshSessionOp&, const RefreshSessionOp&) = default;
};
struct EndSessionsOp {
  static constexpr uint8_t kTag = 6;
  std::string user_id;  // only sessions of this user; empty: of any user
  std::string id;       // only this session; empty: all
  std::string but_not;  // except this one

  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar(id, limits::kAccountIdBytesMax);
    ar(but_not, limits::kAccountIdBytesMax);
  }
  friend bool operator==(const EndSessionsOp&, const EndSessionsOp&) = default;
};
// Records that a node's clients used these sessions.
struct TouchSessionsOp {
  static constexpr uint8_t kTag = 7;
  std::vector<std::string> ids;

  void serialize(auto& ar) { ar(ids, limits::kTouchesPerEntryMax, 4, limits::kAccountIdBytesMax); }
  friend bool operator==(const TouchSessionsOp&, const TouchSessionsOp&) = default;
};
// Ends sessions that have expired by this entry's stamp, a limited number at a time.
struct ExpireSessionsOp {
  static constexpr uint8_t kTag = 8;
  void serialize(auto&) {}
  friend bool operator==(const ExpireSessionsOp&, const ExpireSessionsOp&) = default;
};

// Adds a new key to sign with. The previous key still verifies until everything that it signed has expired.
struct AddSigningKeyOp {
  static constexpr uint8_t kTag = 9;
  std::string id;
  std::string public_key;
  std::string wrapped_private_key;
  std::string expected_active;  // the key that signs now; empty: none

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(public_key, limits::kPublicKeyBytesMax);
    ar(wrapped_private_key, limits::kWrappedKeyBytesMax);
    ar(expected_active, limits::kAccountIdBytesMax);
  }
  friend bool operator==(const AddSigningKeyOp&, const AddSigningKeyOp&) = default;
};

// Sets the cluster's wall time back at this entry, by about `set_back_ms`. No time of a signing key stays in
// the future. The leader decides by its own clocks whether and how far the time goes back (Raft::propose).
struct CorrectTimeOp {
  static constexpr uint8_t kTag = 10;
  int64_t set_back_ms = 0;

  void serialize(auto& ar) {
    ar.time(set_back_ms);
    ar.check(set_back_ms > 0);
  }
  friend bool operator==(const CorrectTimeOp&, const CorrectTimeOp&) = default;
};

// A user adds or removes a factor, or replaces the recovery codes. The first factor ends all sessions of the
// user, except `keep_session`. The result's number is 1 if the recovery codes were stored.
struct ChangeFactorsOp {
  static constexpr uint8_t kTag = 11;
  std::string user_id;
  std::string keep_session;
  std::optional<Totp> totp = {};
  std::optional<Passkey> passkey = {};
  Challenge challenge = {};  // for these two; kSuperseded if it was answered before or has expired
  bool drops_totp = false;
  std::string drops_passkey = {};
  std::vector<std::string> recovery_codes = {};  // with a new factor they count only if it is the first

  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar(keep_session, limits::kAccountIdBytesMax);
    ar(totp);
    ar(passkey);
    ar(challenge);
    ar(drops_totp);
    ar(drops_passkey, limits::kPasskeyIdBytesMax);
    ar(recovery_codes, limits::kRecoveryCodes, 4, limits::kAccountIdBytesMax);
    ar.needs(protocol::kCompanyLogin);
  }
  friend bool operator==(const ChangeFactorsOp&, const ChangeFactorsOp&) = default;
};

// Creates or changes the user with this issuer and subject, by what the provider has said at a login.
struct PutProviderUserOp {
  static constexpr uint8_t kTag = 12;
  std::string id;  // if the user is new
  ProviderAccount account;
  std::string email;
  std::string name;
  std::optional<UserRole> role;    // nullopt: the user exists, and keeps the role
  bool is_email_doubtful = false;  // the user may have chosen it, so it yields no plain username

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(account);
    ar(email, limits::kEmailBytesMax);
    ar(name, limits::kUserNameBytesMax);
    ar.compact(role, UserRole::kMember);
    ar.added(protocol::kUsernames, is_email_doubtful);
    ar.needs(protocol::kCompanyLogin);
  }
  friend bool operator==(const PutProviderUserOp&, const PutProviderUserOp&) = default;
};

// At the user's limit, tokens that have expired make room.
struct AddPersonalTokenOp {
  static constexpr uint8_t kTag = 13;
  std::string user_id;
  PersonalToken token;

  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar(token);
    ar.needs(protocol::kPersonalTokens);
  }
  friend bool operator==(const AddPersonalTokenOp&, const AddPersonalTokenOp&) = default;
};
struct RevokePersonalTokensOp {
  static constexpr uint8_t kTag = 14;
  std::string user_id;
  std::string id;  // empty: all

  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar(id, limits::kAccountIdBytesMax);
    ar.needs(protocol::kPersonalTokens);
  }
  friend bool operator==(const RevokePersonalTokensOp&, const RevokePersonalTokensOp&) = default;
};

// Records that a user has logged in to an application, or still uses it. The audit log gets logins, and the
// uses of personal tokens.
struct UseApplicationOp {
  static constexpr uint8_t kTag = 15;
  std::string user_id;
  std::string application;  // empty for a host that is only in the setting app_hosts
  std::string host;
  std::string address = {};   // of the client, if it is known
  std::string token_id = {};  // of a personal token
  bool is_login = false;

  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar(application, limits::kNamespaceBytesMax);
    ar(host, limits::kAddressBytesMax);
    ar(address, limits::kSessionAddressBytesMax);
    ar(token_id, limits::kAccountIdBytesMax);
    ar(is_login);
    ar.needs(protocol::kPersonalTokens);
  }
  friend bool operator==(const UseApplicationOp&, const UseApplicationOp&) = default;
};

using AccountOp = std::variant<CreateUserOp, UpdateUserOp, DeleteUserOp, SetPasswordOp, OpenSessionOp,
                               RefreshSessionOp, EndSessionsOp, TouchSessionsOp, ExpireSessionsOp,
                               AddSigningKeyOp, CorrectTimeOp, ChangeFactorsOp, PutProviderUserOp,
                               AddPersonalTokenOp, RevokePersonalTokensOp, UseApplicationOp>;

}  // namespace patronus
