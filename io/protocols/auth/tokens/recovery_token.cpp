#include "io/protocols/auth/tokens/recovery_token.h"

#include "io/base/json/base64.h"

namespace patronus::auth {

std::string recovery_token(std::string_view cluster_id, Crypto& crypto) {
  return json::base64url_encode(crypto.mac("recovery", cluster_id));
}

std::string founding_token(std::string_view cluster_id, std::string_view node, uint64_t last_term,
                           uint64_t last_index, Crypto& crypto) {
  const std::string what = std::string(cluster_id) + '|' + std::string(node) + '|' +
                           std::to_string(last_term) + '|' + std::to_string(last_index);
  return json::base64url_encode(crypto.mac("founding", what));
}

std::string user_recovery_token(std::string_view cluster_id, std::string_view body, Crypto& crypto) {
  const std::string what = std::string(cluster_id) + '|' + std::string(body);
  return json::base64url_encode(crypto.mac("user-recovery", what));
}

}  // namespace patronus::auth
