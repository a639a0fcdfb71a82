// The kinds of credentials that a client can present, and the results of checking them. A codec is the server
// of one protocol, such as HTTP or Redis.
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
// A client certificate: the API token that it names, and the key that the client proved to own in the TLS
// handshake.
struct Certificate {
  std::string_view token;
  std::string_view key;
};
// The id that the codec has made from a personal token's secret.
struct PersonalToken {
  std::string_view id;
};
// Without a leader, nobody can log in or refresh a token. The next two kinds give the viewer role, so that an
// operator can still diagnose the outage.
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
// This node's state is too old to check the credentials. It must first apply the entries up to `revision`,
// or, if that is 0, all entries that are committed now.
struct NotYet {
  Index revision;
};
// This node is cut off from the cluster and can't check the credentials. The client should try another node,
// and must not be told that they are wrong.
struct CannotVouch {};
struct WrongCredentials {
  std::string reason;         // the message for the user
  std::string token_id = {};  // of the API token that the client has shown, whether or not it exists
  std::string name = {};      // the user name that came with it
};

using Identification = std::variant<Nobody, Caller, NotYet, CannotVouch, WrongCredentials>;

}  // namespace patronus
