#include "io/protocols/auth/tokens/setup_token.h"

#include "io/base/json/base64.h"

namespace patronus::auth {

std::string setup_token(std::string_view cluster_id, Crypto& crypto) {
  constexpr size_t kBytes = 18;  // 144 bits, which need no padding
  return json::base64url_encode(crypto.mac("setup", cluster_id).substr(0, kBytes));
}

bool is_setup_token(std::string_view text, std::string_view cluster_id, Crypto& crypto) {
  return is_authentic(text, crypto, [&](Crypto& one) { return setup_token(cluster_id, one); });
}

}  // namespace patronus::auth
