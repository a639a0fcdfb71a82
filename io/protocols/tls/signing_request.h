// Certificate signing requests (PKCS #10, RFC 2986). A machine creates its key and sends only the public
// part, so the private key never leaves it. Requests here prove only that the sender has the key; names are
// sent separately.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/protocols/tls/openssl.h"

namespace patronus::tls {

// Creates an EC P-256 key. Null only if memory is short.
[[nodiscard]] PrivateKey make_key();
// In PEM form (PKCS #8, not encrypted); empty only if memory is short.
[[nodiscard]] std::string key_pem(EVP_PKEY* key);

// In PEM form.
struct KeyAndRequest {
  std::string key;
  std::string request;
};
Result<KeyAndRequest> make_signing_request();
// The same for an existing key.
Result<KeyAndRequest> make_signing_request_for(EVP_PKEY* key);

// Returns the request's public key, or an error. The request must be signed with its own key: EC P-256 or
// P-384, or RSA with at least 2,048 bits. With `expected`, it must be for this key.
Result<PrivateKey> parse_signing_request(std::string_view pem, const EVP_PKEY* expected = nullptr);

}  // namespace patronus::tls
