// The names of scripts.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace patronus::scripts {

inline constexpr size_t kDigestLength = 40;

// SHA-1 in hexadecimal. The first call reads OpenSSL's configuration.
[[nodiscard]] std::string digest_of(std::string_view text);

}  // namespace patronus::scripts
