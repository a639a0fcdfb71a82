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
  std::string id = {};
  std::string email = {};
  std::string name = {};
  std::string role = {};
  std::vector<std::string> groups = {};
  bool disabled = false;
  Time invited_until = {};
  std::string provider = {};
  std::vector<std::string> factors = {};
  bool lacks_factor = false;
  Time created_at = {};
  Index mod_revision = {};
  std::string username = {};

  Object table() {
    return {
        "User",
        {{"id", id},
         {"email", email},
         {"name", name},
         {"username", username, kOrNull, "Passed to applications as Remote-Username."},
         {"role", role, kRole},
         {"groups", groups, kLater, "The names of the user's groups."},
         {"disabled", disabled},
         {"invited_until", invited_until, kOrNull,
          "When the invitation link expires, for a user who has not set a password."},
         {"provider", provider, kOrNull, "The issuer of the identity provider that the user logs in with."},
         {"factors", factors, later(one_of("totp passkey"))},
         {"lacks_factor", lacks_factor, kLater,
          "True if the role requires a second factor and the user has none. The user can do nothing else "
          "until one is added."},
         {"created_at", created_at},
         {"mod_revision", mod_revision}}};
  }
};

struct FirstAdmin {
  std::string email = {};
  std::string name = {};
  std::string password = {};

  Object table() { return {{"email", email, kNewEmail}, {"name", name, kUserName}, {"password", password}}; }
};

struct NewUser {
  std::string email = {};
  std::string name = {};
  std::string role = {};
  std::string password = {};
  std::string username = {};

  Object table() {
    return {{"email", email, kNewEmail},
            {"name", name, kUserName},
            {"username", username, kNewUsername, "Derived from the email address by default."},
            {"role", role, kNewRole},
            {"password", password}};
  }
};

struct UserChange {
  std::optional<std::string> email = {};
  std::optional<std::string> name = {};
  std::optional<std::string> role = {};
  std::optional<bool> disabled = {};
  std::optional<std::string> password = {};
  std::string username = {};

  Object table() {
    return {
        {"email", email, optional(kNewEmail)},
        {"name", name, optional(kUserName)},
        {"username", username, kNewUsername, "The previous username is never reassigned to another user."},
        {"role", role, optional(kNewRole)},
        {"disabled", disabled, kOptional},
        {"password", password, kOptional}};
  }
};

// Without a password and the user's revision, it only asks about the user.
struct LostPassword {
  std::string email = {};
  std::optional<std::string> password = {};
  Index mod_revision = {};

  Object table() {
    return {{"email", email, text(limits::kEmailBytesMax)},
            {"password", password, kOptional},
            {"mod_revision", mod_revision, optional(integer(1))}};
  }
};

struct Invitee {
  std::string email = {};
  std::string name = {};
  std::string role = {};
  int64_t ttl_seconds = limits::kInvitationSeconds;
  std::string username = {};

  Object table() {
    return {{"email", email, kNewEmail},
            {"name", name, kUserName},
            {"username", username, kNewUsername, "Derived from the email address by default."},
            {"role", role, kNewRole},
            {"ttl_seconds", ttl_seconds, kLinkLife, "Defaults to seven days."}};
  }
};

struct NewLink {
  int64_t ttl_seconds = limits::kInvitationSeconds;

  Object table() { return {{"ttl_seconds", ttl_seconds, kLinkLife, "Defaults to seven days."}}; }
};

struct UserInvitation {
  User user = {};
  std::string token = {};
  std::string url = {};
  Time expires_at = {};

  Object table() {
    return {"Invitation",
            {{"user", user},
             {"token", token,
              "Shown only once. The invitation link is the dashboard URL followed by #/invitation/TOKEN."},
             {"url", url, kOrNull, "The invitation link, if public_url is set."},
             {"expires_at", expires_at}}};
  }
};

struct Acceptance {
  std::string token = {};
  std::optional<std::string> password = {};

  Object table() {
    return {{"token", token, text(limits::kTokenBytesMax)}, {"password", password, kOptional}};
  }
};

struct Group {
  std::string name = {};
  std::vector<std::string> users = {};
  Index mod_revision = {};

  Object table() {
    return {"Group",
            {{"name", name},
             {"users", users, "The IDs of the group's members."},
             {"mod_revision", mod_revision}}};
  }
};

struct NewGroup {
  std::string name = {};
  std::vector<std::string> users = {};

  Object table() {
    return {{"name", name, text(limits::kGroupNameBytesMax)},
            {"users", users, optional(kUserIds), "The IDs of the group's members."}};
  }
};

struct GroupChange {
  std::string name = {};
  Index mod_revision = {};
  std::vector<std::string> users = {};

  Object table() {
    return {{"name", name, kOptional, "Ignored."},
            {"mod_revision", mod_revision, kOptional, "Ignored; use If-Match."},
            {"users", users, kUserIds, "The IDs of all group members."}};
  }
};

struct AuditRecord {
  Index revision = {};
  Time at = {};
  std::string user_id = {};
  std::string action = {};
  std::string object = {};
  std::string detail = {};
  std::string user_name = {};
  std::string object_name = {};

  Object table() {
    return {
        "AuditRecord",
        {{"revision", revision},
         {"at", at},
         {"user_id", user_id, kOrNull},
         {"action", action, "The action, for example site.create."},
         {"object", object},
         {"detail", detail},
         {"user_name", user_name, kOrNull,
          "The email address or token name for user_id, even if the user or token has since been removed."},
         {"object_name", object_name, kOrNull,
          "The email address or token name of the object, if it is a user or token."}}};
  }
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
