// Users, their sessions, and the keys that sign tokens: part of the replicated state. Nothing here reads a
// clock: sessions age by the stamps of entries, and end by an entry.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/raft/entry.h"
#include "core/state/accounts/account_ops.h"
#include "core/state/accounts/session.h"
#include "core/state/accounts/session_table.h"
#include "core/state/command.h"
#include "core/state/row_table.h"

namespace patronus {

struct User {
  std::string id;
  std::string email;
  std::string name;
  UserRole role = UserRole::kViewer;
  bool disabled = false;
  std::string password;           // in its stored form
  uint64_t password_version = 1;  // incremented by every change
  int64_t created_wall_ms = 0;
  Index create_revision;
  Index mod_revision;
  LoginState login = {};
  UserAccess access = {};

  // nullopt while the user is disabled.
  [[nodiscard]] std::optional<UserRole> role_in_effect() const {
    return disabled ? std::nullopt : std::optional(role);
  }
  // Null if the user has none with this id. It may have expired.
  [[nodiscard]] const PersonalToken* personal_token(std::string_view token_id) const;
  // For a session of this user.
  [[nodiscard]] bool has_shown_factor(std::string_view session_id) const;

  // Everything but the id, which is the row's key.
  void serialize(auto& ar) {
    ar(email, limits::kEmailBytesMax);
    ar(name, limits::kUserNameBytesMax);
    serialize_role(ar, role);
    ar(disabled);
    ar(password, limits::kStoredPasswordBytesMax);
    ar(password_version);
    ar.time(created_wall_ms);
    ar(create_revision);
    ar(mod_revision);
    if (!ar.has(protocol::kUsernames)) return ar.last_struct(login);
    if (!ar.continues(login != LoginState{} || access != UserAccess{})) return;
    ar(login);
    ar.last_struct(access);
    ar.check(login != LoginState{} || access != UserAccess{});
  }
};

struct SigningKey {
  std::string id;
  std::string public_key;
  std::string wrapped_private_key;
  int64_t created_wall_ms = 0;
  int64_t retired_wall_ms = 0;  // 0: this key signs

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(public_key, limits::kPublicKeyBytesMax);
    ar(wrapped_private_key, limits::kWrappedKeyBytesMax);
    ar.time(created_wall_ms);
    ar.time(retired_wall_ms);
  }
};

struct SigningKeys {
  std::vector<SigningKey> all;  // the last one signs

  void serialize(auto& ar) { ar(all, limits::kSigningKeysMax, 28); }
};

class Accounts : public TableComponent<Accounts> {
 public:
  static auto tables(auto& accounts) { return std::tie(accounts.keys_, accounts.sessions_, accounts.users_); }

  // Null or nullopt if there is none. Pointers are valid until the next apply().
  const User* user(std::string_view id) const { return users_.find(id); }
  const User* user_by_email(std::string_view email) const;
  const User* user_of_provider(const std::string& issuer, const std::string& subject) const;
  const User* user_of_personal_token(std::string_view token_id) const;
  std::optional<Session> session(std::string_view id) const { return sessions_.find(id); }
  // The same without copying it.
  std::optional<SessionView> session_view(std::string_view id) const { return sessions_.view(id); }
  const SigningKey* key(std::string_view id) const;
  const SigningKey* active_key() const;
  const std::vector<SigningKey>& keys() const { return keys_.only().all; }
  // The user's sessions, by id.
  std::vector<Session> sessions_of(std::string_view user_id) const { return sessions_.of_user(user_id); }
  // Up to `limit` users with an id above the one given.
  std::vector<const User*> users_after(std::string_view id, size_t limit) const;
  bool is_administrator(std::string_view id) const {
    const User* found = user(id);
    return found != nullptr && found->role_in_effect() == UserRole::kAdmin;
  }
  size_t user_count() const { return users_.size(); }
  size_t session_count() const { return sessions_.size(); }
  size_t session_bytes() const { return sessions_.bytes(); }

  // Store::check() for an authority with a session.
  Outcome check(const Authority& authority, const Stamp& stamp) const;

  WriteResult apply(const AccountOp& op, Index at, const Stamp& stamp);
  // For usernames.h, which keeps them unique. The user exists.
  void set_username(const std::string& id, std::string name);
  // For rights/consequences.h. The user exists.
  void set_credential_limits(const std::string& id, CredentialLimits credentials);
  // Ends the sessions and personal tokens of a user who exists. Returns how many ended.
  uint64_t end_logins(const std::string& id);

  // Ends all sessions except `but_not`, for a restore. Returns how many ended.
  uint64_t end_all_sessions(std::string_view but_not) { return sessions_.erase_all(but_not); }

  // nullopt: there is no session.
  std::optional<NextExpiry> next_expiry() const;

  // Of users. Sessions have a limit of their own, so that they can't fill the state.
  size_t quota_bytes() const { return bytes_; }

  bool load(OnlyRow, SigningKeys keys, const Loading&);
  bool load(const std::string& id, Session session, const Loading&);
  bool load(const std::string& id, User user, const Loading&);
  [[nodiscard]] std::optional<std::string> fault() const;

 private:
  WriteResult execute(const CreateUserOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const UpdateUserOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const DeleteUserOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const SetPasswordOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const OpenSessionOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const RefreshSessionOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const EndSessionsOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const TouchSessionsOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const ExpireSessionsOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const AddSigningKeyOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const CorrectTimeOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const ChangeFactorsOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const PutProviderUserOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const AddPersonalTokenOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const RevokePersonalTokensOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const UseApplicationOp& op, Index at, const Stamp& stamp);

  // Stores a new or changed record, and what is derived from it.
  void put(User user);
  // Removes what is derived from the record.
  void unlink(const User& user);
  uint64_t end_sessions_of(const std::string& user_id, std::string_view but_not);
  // True if this user is the only enabled administrator.
  bool is_last_admin(const User& user) const;

  RowTable<RowKind::kSigningKeys, std::map<OnlyRow, SigningKeys>> keys_;
  SessionTable sessions_;
  RowTable<RowKind::kUser, std::map<std::string, User, std::less<>>> users_;
  std::map<std::string, std::string, std::less<>> by_email_;               // email to id
  std::map<std::pair<std::string, std::string>, std::string> by_subject_;  // issuer and subject to id
  std::map<std::string, std::string, std::less<>> by_personal_token_;      // its id to the user's
  size_t admins_ = 0;                                                      // enabled
  size_t bytes_ = 0;
};

}  // namespace patronus
