// Signs certificate revocation lists.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/revocation.h"

namespace patronus::tls {

struct ListRequest {
  int64_t number = 1;       // higher than in the previous list (RFC 5280 section 5.2.3)
  int64_t this_update = 0;  // Unix seconds
  int64_t next_update = 0;
  std::vector<RevokedCertificate> revoked;  // serials in hexadecimal
};

// Returns a version 2 list with the authority's key identifier and the list's number. An error if OpenSSL
// refuses a value, such as an invalid serial.
Result<Crl> sign_list(const Authority& authority, const ListRequest& request);
// In PEM form; empty only if memory is short.
[[nodiscard]] std::string to_pem(const X509_CRL* list);

}  // namespace patronus::tls
