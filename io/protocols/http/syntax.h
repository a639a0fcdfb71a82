// Small grammars of RFC 9110 section 5, used in several checks.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/http/refusal.h"

namespace patronus::http {

// For each byte, whether it is an ASCII letter, a digit, or in `extra`.
constexpr std::array<bool, 256> alphanumerics_and(std::string_view extra) {
  std::array<bool, 256> table{};
  for (int c = '0'; c <= '9'; ++c) table[static_cast<size_t>(c)] = true;
  for (int c = 'a'; c <= 'z'; ++c) table[static_cast<size_t>(c)] = true;
  for (int c = 'A'; c <= 'Z'; ++c) table[static_cast<size_t>(c)] = true;
  for (const char c : extra) table[static_cast<uint8_t>(c)] = true;
  return table;
}

// Like std::all_of, but without an early exit, so that the compiler tests many bytes at once.
template <typename Test>
[[nodiscard]] bool all_bytes(std::string_view text, Test test) {
  uint8_t has_other = 0;
  for (const char c : text) has_other |= static_cast<uint8_t>(!test(static_cast<uint8_t>(c)));
  return has_other == 0;
}

// RFC 9110 section 5.6.2: the characters of a token.
[[nodiscard]] bool is_token_char(char c);
[[nodiscard]] bool is_token(std::string_view text);
[[nodiscard]] constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
[[nodiscard]] constexpr bool is_blank(char c) { return c == ' ' || c == '\t'; }
[[nodiscard]] bool is_alphanumeric(char c);
// A number of digits only; nullopt for any other text, and for numbers above 64 bits.
[[nodiscard]] std::optional<uint64_t> parse_number(std::string_view text);
// ASCII only, so that no locale can change what a header means.
[[nodiscard]] constexpr char to_lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c;
}
[[nodiscard]] constexpr bool equals_ignoring_case(std::string_view text, std::string_view lower) {
  return text.size() == lower.size() &&
         std::equal(text.begin(), text.end(), lower.begin(), [](char a, char b) { return to_lower(a) == b; });
}
// Removes spaces and tabs from both ends.
[[nodiscard]] std::string_view trim(std::string_view text);

// Removes the text up to and including the next `separator` from the front, and returns it without that.
[[nodiscard]] constexpr std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}
// Removes a token from the front of `text` and returns it; empty if there is none.
[[nodiscard]] std::string_view take_token(std::string_view& text);
// Removes a token or a quoted string (RFC 9110 section 5.6.4) from the front of `text`, and returns it
// without quotes and escapes. nullopt if there is neither.
[[nodiscard]] std::optional<std::string> take_token_or_string(std::string_view& text);
// Calls `use` for each element of a comma-separated list of tokens. Elements may be empty.
template <typename Use>
void for_each_element(std::string_view list, const Use& use) {
  while (true) {
    const size_t comma = list.find(',');
    use(trim(list.substr(0, comma)));
    if (comma == std::string_view::npos) return;
    list.remove_prefix(comma + 1);
  }
}

// Checks a header or trailer line without its line end (RFC 9112 section 5): a token, directly followed by a
// colon, and a value without control characters. Folded lines are refused; `is_first`, for the first header
// line, only changes that message.
[[nodiscard]] std::optional<Refusal> check_field_line(std::string_view line, bool is_first);

// Whether `text` may follow the size of a chunk (RFC 9112 section 7.1.1).
[[nodiscard]] bool is_chunk_extension(std::string_view text);

}  // namespace patronus::http
