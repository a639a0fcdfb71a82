// Join tokens: everything a machine needs to join a cluster, in one line that people can copy:
//
//   <secret>.<pin>@<host:port>,<host:port>
//
// The secret works for one machine and for one hour. The pin is the SHA-256 of the root certificate. With it
// the machine can check that it talks to the right cluster, before it has any certificate. The rest are
// addresses of nodes to ask.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

inline constexpr size_t kJoinSecretBytes = 16;
inline constexpr size_t kPinBytes = 32;

struct JoinToken {
  std::string secret;
  std::string pin;
  std::vector<std::string> endpoints;  // host:port

  friend bool operator==(const JoinToken&, const JoinToken&) = default;
};

[[nodiscard]] std::string format_join_token(const JoinToken& token);
// Otherwise returns what is wrong with the text; the message never contains the secret.
Result<JoinToken> parse_join_token(std::string_view text);

// The name under which a token is stored. It doesn't reveal the secret.
[[nodiscard]] std::string join_token_id(std::string_view secret, Crypto& crypto);

}  // namespace patronus::auth
