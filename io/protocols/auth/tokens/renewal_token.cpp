#include "io/protocols/auth/tokens/renewal_token.h"

#include "io/base/json/base64.h"

namespace patronus::auth {

std::string renewal_token(std::string_view request, Crypto& crypto) {
  return json::base64url_encode(crypto.mac("renewal", request));
}

}  // namespace patronus::auth
