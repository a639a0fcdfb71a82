// Splits bytes of the Redis protocol (RESP, versions 2 and 3) into lines and tokens, without copying them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace patronus::resp {

inline constexpr std::string_view kLineEnd = "\r\n";

struct Line {
  std::string_view text;
  size_t bytes = 0;  // the length including the line ending
};

// Returns the first line, or nullopt if it is incomplete. A line ends with "\r\n" or, in a command, with "\n"
// alone.
[[nodiscard]] inline std::optional<Line> first_line(std::string_view bytes) {
  const size_t end = bytes.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  return Line{bytes.substr(0, end > 0 && bytes[end - 1] == '\r' ? end - 1 : end), end + 1};
}

// A value, or the head of an aggregate, whose elements are the next tokens.
struct Token {
  // Special values of `type`.
  static constexpr char kIncomplete = 0;
  static constexpr char kMalformed = 1;
  static constexpr char kAbsent = 2;  // "$-1" or "*-1", the nulls of version 2

  char type = kIncomplete;     // the RESP type byte, such as '+' or '$'
  std::string_view text = {};  // the bytes of a string, or the rest of the line
  int64_t number = 0;          // an integer, or a size
};

// Removes the first token from `bytes`, unless it is incomplete or malformed.
[[nodiscard]] Token take_token(std::string_view& bytes);

}  // namespace patronus::resp
