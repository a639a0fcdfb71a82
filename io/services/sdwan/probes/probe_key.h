// The key that a site's responder and the nodes share. It is derived from the cluster secret and stored only
// at the responder, so it can be retrieved again at any time. A new generation is a different key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/sdwan/tables.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/auth/hmac.h"

namespace patronus::sdwan {

// 32 bytes. Wipe it after use if it isn't kept.
[[nodiscard]] std::string probe_key(std::string_view site, uint32_t generation, auth::Crypto& crypto);

// The key with which the agent of `asking_site` probes the site that has `answering_probe_key`: 32 bytes. The
// answering site derives it for each probe, and the asking site can't derive the probe key from it.
[[nodiscard]] std::string peer_key(std::string_view answering_probe_key, std::string_view asking_site,
                                   auth::HmacSha256& hmac);

// {"site","key_generation","key"} with the key in base64url: the answer to GET /sites/{id}/probe-key, for
// administrators.
[[nodiscard]] std::string probe_key_answer(const Site& site, auth::Crypto& crypto);

// Reads a key file: the key in base64url, or an object as above, which must be for that site. nullopt if it
// is neither.
[[nodiscard]] std::optional<std::string> read_probe_key(std::string_view text, std::string_view site);

}  // namespace patronus::sdwan
