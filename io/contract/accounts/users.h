// Users, their passwords and invitations, their groups, and the audit log of what they have done.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "io/contract/route.h"
#include "io/protocols/auth/limits.h"

namespace patronus::contract {

inline constexpr Schema kNewEmail = text(1, limits::kEmailBytesMax);
inline constexpr Schema kUserName = text(1, limits::kUserNameBytesMax);
inline constexpr Schema kNewUsername = optional(text(1, limits::kUsernameBytesMax));
inline constexpr Schema kNewRole{.choices = kRole.choices, .min = 1, .max = 16};
inline constexpr Schema kLinkLife = defaulted(integer(1, limits::kInvitationSecondsMax));
inline constexpr Schema kUserIds = list_of(text(1, limits::kAccountIdBytesMax), limits::kUsersMax);

struct User {
  BODY("User");
  std::string FIELD(id);
  std::string FIELD(email);
  std::string FIELD(name);
  std::string FIELD(username, kOrNull, "Passed to applications as Remote-Username.");
  std::string FIELD(role, kRole);
  std::vector<std::string> FIELD(groups, kLater, "The names of the user's groups.");
  bool FIELD(disabled);
  Time FIELD(invited_until, kOrNull,
             "When the invitation link expires, for a user who has not set a password.");
  std::string FIELD(provider, kOrNull, "The issuer of the identity provider that the user logs in with.");
  std::vector<std::string> FIELD(factors, later(one_of("totp passkey")));
  bool FIELD(lacks_factor, kLater,
             "True if the role requires a second factor and the user has none. The user can do nothing else "
             "until one is added.");
  Time FIELD(created_at);
  Index FIELD(mod_revision);
};

struct FirstAdmin {
  BODY();
  std::string FIELD(email, kNewEmail);
  std::string FIELD(name, kUserName);
  std::string FIELD(password);
};

struct NewUser {
  BODY();
  std::string FIELD(email, kNewEmail);
  std::string FIELD(name, kUserName);
  std::string FIELD(username, kNewUsername, "Derived from the email address by default.");
  std::string FIELD(role, kNewRole);
  std::string FIELD(password);
};

struct UserChange {
  BODY();
  std::optional<std::string> FIELD(email, optional(kNewEmail));
  std::optional<std::string> FIELD(name, optional(kUserName));
  std::string FIELD(username, kNewUsername, "The previous username is never reassigned to another user.");
  std::optional<std::string> FIELD(role, optional(kNewRole));
  std::optional<bool> FIELD(disabled, kOptional);
  std::optional<std::string> FIELD(password, kOptional);
};

// Resets a lost password. Without `password` and `mod_revision`, the request only looks the user up.
struct LostPassword {
  BODY();
  std::string FIELD(email, text(limits::kEmailBytesMax));
  std::optional<std::string> FIELD(password, kOptional);
  Index FIELD(mod_revision, optional(integer(1)));
};

struct Invitee {
  BODY();
  std::string FIELD(email, kNewEmail);
  std::string FIELD(name, kUserName);
  std::string FIELD(username, kNewUsername, "Derived from the email address by default.");
  std::string FIELD(role, kNewRole);
  int64_t FIELD_OR(ttl_seconds, limits::kInvitationSeconds, kLinkLife, "Defaults to seven days.");
};

struct NewLink {
  BODY();
  int64_t FIELD_OR(ttl_seconds, limits::kInvitationSeconds, kLinkLife, "Defaults to seven days.");
};

struct UserInvitation {
  BODY("Invitation");
  User FIELD(user);
  std::string FIELD(
      token, "Shown only once. The invitation link is the dashboard URL followed by #/invitation/TOKEN.");
  std::string FIELD(url, kOrNull, "The invitation link, if public_url is set.");
  Time FIELD(expires_at);
};

struct Acceptance {
  BODY();
  std::string FIELD(token, text(limits::kTokenBytesMax));
  std::optional<std::string> FIELD(password, kOptional);
};

struct Group {
  BODY("Group");
  std::string FIELD(name);
  std::vector<std::string> FIELD(users, "The IDs of the group's members.");
  Index FIELD(mod_revision);
};

struct NewGroup {
  BODY();
  std::string FIELD(name, text(limits::kGroupNameBytesMax));
  std::vector<std::string> FIELD(users, optional(kUserIds), "The IDs of the group's members.");
};

struct GroupChange {
  BODY();
  std::string FIELD(name, kOptional, "Ignored.");
  Index FIELD(mod_revision, kOptional, "Ignored; use If-Match.");
  std::vector<std::string> FIELD(users, kUserIds, "The IDs of all group members.");
};

struct AuditRecord {
  BODY("AuditRecord");
  Index FIELD(revision);
  Time FIELD(at);
  std::string FIELD(user_id, kOrNull);
  std::string FIELD(action, "The action, for example site.create.");
  std::string FIELD(object);
  std::string FIELD(detail);
  std::string FIELD(
      user_name, kOrNull,
      "The email address or token name for user_id, even if the user or token has since been removed.");
  std::string FIELD(object_name, kOrNull,
                    "The email address or token name of the object, if it is a user or token.");
};

constexpr Route<Slice<User>> kListUsers{"/api/v1/users"};
constexpr Route<User, NewUser> kCreateUser{kListUsers.path, Method::kPost};
constexpr Route<User> kGetUser{"/api/v1/users/{id}"};
constexpr Route<User, UserChange> kChangeUser{kGetUser.path, Method::kPut};
constexpr Route<> kDeleteUser{kGetUser.path, Method::kDelete};
constexpr Route<User> kRemoveFactors{"/api/v1/users/{id}/factors", Method::kDelete};
constexpr Route<User, FirstAdmin> kInitAdmin{"/api/v1/auth/init-admin", Method::kPost};
constexpr Route<User, LostPassword> kRecoverUser{"/api/v1/auth/recover", Method::kPost};
constexpr Route<UserInvitation, Invitee> kInviteUser{"/api/v1/users/invitations", Method::kPost};
constexpr Route<UserInvitation, NewLink> kInviteAgain{"/api/v1/users/{id}/invitation", Method::kPost};
constexpr Route<User, Acceptance> kAcceptInvitation{"/api/v1/auth/invitation", Method::kPost};
constexpr Route<Page<Group>> kListGroups{"/api/v1/groups"};
constexpr Route<Group, NewGroup> kCreateGroup{kListGroups.path, Method::kPost};
constexpr Route<Group> kGetGroup{"/api/v1/groups/{name}"};
constexpr Route<Group, GroupChange> kPutGroup{kGetGroup.path, Method::kPut};
constexpr Route<> kDeleteGroup{kGetGroup.path, Method::kDelete};
constexpr Route<Page<AuditRecord>> kListAudit{"/api/v1/audit"};
constexpr Route<> kRotateSigningKeys{"/api/v1/keys/rotate", Method::kPost};

}  // namespace patronus::contract
