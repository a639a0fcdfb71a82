#include "io/protocols/auth/challenge.h"

#include "core/base/archive.h"
#include "io/base/json/base64.h"

namespace patronus::auth {

Challenge new_challenge(int64_t expires_lease_ms, Crypto& crypto) {
  return {crypto.random(16), expires_lease_ms};
}

std::string challenge_text(const Challenge& challenge, std::string_view purpose, Crypto& crypto) {
  const std::string payload = serialized(challenge);
  return json::base64url_encode(payload + crypto.mac("challenge", payload + std::string(purpose)));
}

std::optional<Challenge> read_challenge(std::string_view text, std::string_view purpose, int64_t lease_ms,
                                        Crypto& crypto) {
  const std::string bytes = json::base64url_decode(text).value_or("");
  if (bytes.size() < kMacBytes) return std::nullopt;
  std::optional<Challenge> challenge = deserialized<Challenge>(bytes.substr(0, bytes.size() - kMacBytes));
  if (!challenge || challenge->expires_lease_ms <= lease_ms ||
      !is_authentic(text, crypto,
                    [&](Crypto& secret) { return challenge_text(*challenge, purpose, secret); }))
    return std::nullopt;
  return challenge;
}

}  // namespace patronus::auth
