// Keys are any bytes, but JSON, pages and terminals need text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace patronus {

inline constexpr size_t kPrintedKeyBytesMax = 128;

// Returns about the first kPrintedKeyBytesMax bytes of the key, followed by "..." if the key is longer.
// Control characters, backslashes and invalid UTF-8 bytes are written as \xHH.
[[nodiscard]] std::string printable_key(std::string_view key);

}  // namespace patronus
