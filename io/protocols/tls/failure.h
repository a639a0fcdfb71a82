// Explains why a TLS connection failed. Each text begins with a verb; its subject is the other end.
#pragma once

#include <string>

#include "io/protocols/tls/context.h"

namespace patronus::tls {

// `error` is OpenSSL's error code; 0 if there is none.
[[nodiscard]] std::string explain_error(unsigned long error);
// For a certificate that failed verification; `verify_error` is X509_STORE_CTX's error code.
[[nodiscard]] std::string explain_refusal(int verify_error, const X509* certificate);
// For a revoked certificate; `at` is the time of revocation in Unix seconds.
[[nodiscard]] std::string explain_revocation(const X509* certificate, int64_t at);

}  // namespace patronus::tls
