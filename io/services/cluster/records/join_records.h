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

namespace patronus::api {

inline constexpr std::string_view kTokenPrefix = "token.";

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
  std::string code = {};     // auth::join_token_id() of its secret
  std::string inviter = {};  // inviters.h
};
[[nodiscard]] std::string encode(const StoredToken& token);
[[nodiscard]] std::optional<StoredToken> stored_token(const StateView& store, const std::string& id);
// All tokens by their keys in the namespace.
[[nodiscard]] std::vector<std::pair<std::string, StoredToken>> stored_tokens(const StateView& store);

}  // namespace patronus::api
