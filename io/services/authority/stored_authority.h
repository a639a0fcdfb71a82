// The certificate authority for nodes, as the state holds it in kJoinNamespace.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/kv/key_ops.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::api {

inline constexpr std::string_view kAuthorityKey = "authority";
inline constexpr std::string_view kAuthorityKeyPlace = "node-authority";  // binds the key to its purpose

// Like NodeAuthority, but with the key encrypted.
struct StoredAuthority {
  std::string certificate;
  std::string wrapped_key;
  std::string roots;
  std::string pin;
  int64_t not_after = 0;
};
[[nodiscard]] std::string encode(const StoredAuthority& authority);
[[nodiscard]] std::optional<StoredAuthority> stored_authority(const StateView& store);
// Returns the write that re-encrypts the CA's key with the active cluster secret; nullopt if none is needed.
[[nodiscard]] std::optional<BatchOp> rewrapped_authority(const StateView& store,
                                                         auth::ClusterSecrets& secrets);

}  // namespace patronus::api
