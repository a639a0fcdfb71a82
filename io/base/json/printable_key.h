// Keys are any bytes, but JSON, pages and terminals need text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace patronus {

inline constexpr size_t kPrintedKeyBytesMax = 128;

// The key's beginning, followed by "..." if there is more. A control character, a backslash and a byte that
// is no valid UTF-8 are written as \xHH.
[[nodiscard]] std::string printable_key(std::string_view key);

}  // namespace patronus
