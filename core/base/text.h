// Helpers for ASCII text. They are here, and not calls to Abseil, because the core needs them too.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace patronus {

// These change the letters of ASCII only.
[[nodiscard]] std::string ascii_lower(std::string_view text);
[[nodiscard]] std::string ascii_upper(std::string_view text);

// Two lower-case hexadecimal digits for each byte.
[[nodiscard]] std::string hex_encoded(std::string_view bytes);
// True if the text has only digits that hex_encoded() writes.
[[nodiscard]] bool is_lower_hex(std::string_view text);

// Concatenates `format(item)` of all items, with the separator between them. `format` returns text, and may
// be a pointer to a member: join(nodes, ", ", &Node::id).
template <typename Items, typename Format = std::identity>
[[nodiscard]] std::string join(const Items& items, std::string_view separator = ", ", Format format = {}) {
  std::string text;
  std::string_view before;
  for (const auto& item : items) {
    text.append(before).append(std::invoke(format, item));
    before = separator;
  }
  return text;
}

}  // namespace patronus
