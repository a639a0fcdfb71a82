// Strict reading of numbers.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus {

// The number that std::to_string() writes like this; nullopt if there is none. "007", "+7" and "-0" are none.
[[nodiscard]] inline std::optional<int64_t> exact_number(std::string_view text) {
  if (text.size() > std::string_view("-9223372036854775808").size()) return std::nullopt;
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  const bool is_padded = text.starts_with("-0") || (text.size() > 1 && text.front() == '0');
  return is_padded ? std::nullopt : std::optional(number);
}

}  // namespace patronus
