// Refresh tokens: <session id>.<generation>.<code>. The code authenticates the other two with the cluster
// secret. So no secret is replicated or backed up, any node can check a token by itself, and a client that
// repeats a refresh gets the same next token again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// A new id that can't be guessed: 127 random bits as 22 characters of base64url. The first one is a letter,
// because command-line programs would take an id that starts with a dash for an option.
[[nodiscard]] std::string new_id(Crypto& crypto);

// Whether `text` has the form of an id. Ids made by older versions may start with any character.
[[nodiscard]] bool is_id(std::string_view text);

struct RefreshToken {
  std::string sid;
  uint64_t generation = 0;  // the number of refreshes of its session

  friend bool operator==(const RefreshToken&, const RefreshToken&) = default;
};

// `token.sid` must have the form of new_id().
[[nodiscard]] std::string make_refresh_token(const RefreshToken& token, Crypto& crypto);

// nullopt unless `text` is exactly what make_refresh_token() returns. The replicated state decides whether
// the session is valid and whether the generation is the latest.
[[nodiscard]] std::optional<RefreshToken> read_refresh_token(std::string_view text, Crypto& crypto);

}  // namespace patronus::auth
