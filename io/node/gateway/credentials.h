// What a client shows to say who it is, and what a node makes of that.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/types.h"
#include "io/node/gateway/caller.h"

namespace patronus {
namespace shown {

// A user's access token, or the secret of a program's token.
struct Token {
  std::string_view text;
};
// Ids from cookies or tickets whose MAC the codec has checked. The first valid session counts.
struct Sessions {
  std::span<const std::string> ids;
};
// The secret of a program's token as a password. The name, if there is one, must be the token's.
struct Password {
  std::optional<std::string_view> name;
  std::string_view secret;
};
// A client's certificate: the token that it names, and the key that the client has proved to have.
struct Certificate {
  std::string_view token;
  std::string_view key;
};
// The id that the codec has made from a personal token's secret.
struct PersonalToken {
  std::string_view id;
};
// Without a leader nobody can log in or renew a token. To find out why there is none, these two make the
// caller a viewer.
struct RefreshToken {
  std::string_view text;
};
struct RecoveryToken {
  std::string_view text;  // auth::recovery_token()
};

using Credentials =
    std::variant<Token, Sessions, Password, Certificate, PersonalToken, RefreshToken, RecoveryToken>;

}  // namespace shown

// There are no credentials, or only sessions that have ended.
struct Nobody {};
// This node's state is too old to tell: it must first apply the entries up to `revision`, or, if that is 0,
// all that are committed now.
struct NotYet {
  Index revision;
};
// This node is cut off and can't tell; another one can. It must not say that the credentials are wrong.
struct CannotVouch {};
struct WrongCredentials {
  std::string reason;  // for people
};

using Identification = std::variant<Nobody, Caller, NotYet, CannotVouch, WrongCredentials>;

}  // namespace patronus
