// Helpers for command arguments: case-insensitive comparison, glob patterns, and non-integer numbers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::redis {

// True if `text` is this word, in upper or lower case. `word` is in lower case.
[[nodiscard]] bool is_word(std::string_view text, std::string_view word);

// Whether the pattern matches all of the text. `*` stands for any text, `?` for any byte, `[a-c]` for one of
// these, `[^a-c]` for any other, and a backslash makes the next byte an ordinary one.
[[nodiscard]] bool glob_matches(std::string_view pattern, std::string_view text);
// The prefix that all matches of the pattern have.
[[nodiscard]] std::string literal_prefix(std::string_view pattern);

// Parses decimal digits. Unlike exact_number(), it accepts leading zeros and all 64 bits.
[[nodiscard]] std::optional<uint64_t> unsigned_number(std::string_view text);
// Parses a floating-point number, including infinity. nullopt for invalid text, NaN, and values outside the
// range of a double.
[[nodiscard]] std::optional<double> real_number(std::string_view text);
// Formats with 17 significant digits, as Redis 7.0 writes scores.
[[nodiscard]] std::string real_text(double value);
// Formats with the fewest digits that parse back to the same number, in the notation of Redis 7.2 and later.
[[nodiscard]] std::string short_real_text(double value);

// A fixed-point number with 17 decimal places, for INCRBYFLOAT. Redis uses `long double`, whose results
// differ between processors.
class Decimal {
 public:
  // nullopt if the text is no finite number.
  [[nodiscard]] static std::optional<Decimal> of(std::string_view text);
  [[nodiscard]] Decimal operator+(const Decimal& other) const;
  // Without an exponent, and without zeros at the end of its fraction.
  [[nodiscard]] std::string text() const;

 private:
  bool is_negative_ = false;
  std::string digits_;  // the least significant first, without leading zeros
};

}  // namespace patronus::redis
