// Converts values in certificates and revocation lists to text and numbers.
#pragma once

#include <cstdint>
#include <string>

#include "io/protocols/tls/openssl.h"

namespace patronus::tls {

// The bytes, unchanged.
[[nodiscard]] std::string text_of(const ASN1_STRING* string);
// In the form of RFC 2253.
[[nodiscard]] std::string text_of(const X509_NAME* name);
// Replaces everything but printable ASCII by '?'. Names in certificates come from outside and are shown in
// terminals and logs.
[[nodiscard]] std::string printable(std::string text);
// In hexadecimal, upper case.
[[nodiscard]] std::string hex_of(const ASN1_INTEGER* number);
// Unix seconds; 0 if the value isn't a valid time.
[[nodiscard]] int64_t seconds_of(const ASN1_TIME* time);

}  // namespace patronus::tls
