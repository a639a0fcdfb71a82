// What the state holds for machines that join with a token, in the namespace kJoinNamespace.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/kv/access_keys.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::api {

inline constexpr std::string_view kAuthorityKey = "authority";
inline constexpr std::string_view kTokenPrefix = "token.";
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
// The authority with its key encrypted by the active secret, if the state has it under another one.
[[nodiscard]] std::optional<BatchOp> rewrapped_authority(const StateView& store,
                                                         auth::ClusterSecrets& secrets);

struct TokenUse {
  std::string request;  // a code of the machine's request
  std::string name;     // of the machine
};

// Without `code` it has the format of cluster version 2: for one node, whose name isn't kept.
struct StoredToken {
  int64_t expires_ms = 0;  // in the cluster's wall time
  bool is_for_balancers = false;
  uint32_t count = 1;  // of machines that it admits
  std::vector<TokenUse> uses = {};
  std::string code = {};  // auth::join_token_id() of its secret
};
[[nodiscard]] std::string encode(const StoredToken& token);
[[nodiscard]] std::optional<StoredToken> stored_token(const StateView& store, const std::string& id);
// All tokens by their keys in the namespace.
[[nodiscard]] std::vector<std::pair<std::string, StoredToken>> stored_tokens(const StateView& store);

}  // namespace patronus::api
