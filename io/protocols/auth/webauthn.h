// What a browser returns when a passkey is created or used (WebAuthn Level 3, sections 7.1 and 7.2). No
// attestation is asked for, and the browser decodes the public key (getPublicKey()), so no CBOR is read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace patronus::auth {

// The site that passkeys are for.
struct RelyingParty {
  std::string origin;  // https://host:port
  std::string id;      // the host
};
// nullopt if the URL is empty or has an IP address, for which browsers make no passkeys.
[[nodiscard]] std::optional<RelyingParty> relying_party(std::string_view public_url);

struct Ceremony {
  enum class Kind : uint8_t { kCreation, kLogin };

  std::string challenge;     // in base64url; not checked yet
  bool is_verified = false;  // by a PIN or a fingerprint, and not only by a touch
  uint32_t uses = 0;
  std::string passkey_id;    // only for kCreation
  std::string signed_bytes;  // for kLogin: the bytes that the passkey has signed
};
// Parses the browser's response to a ceremony (a registration or a login). Checks its kind, origin and site,
// and that the user was present. The caller checks the challenge and the signature.
Result<Ceremony> read_ceremony(Ceremony::Kind kind, const RelyingParty& site, std::string_view client_data,
                               std::string_view authenticator_data);

}  // namespace patronus::auth
