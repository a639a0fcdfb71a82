// Words of commands: comparing them, patterns, and numbers that are not whole.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace patronus::redis {

// True if `text` is this word, in upper or lower case. `word` is in lower case.
[[nodiscard]] bool is_word(std::string_view text, std::string_view word);

// Whether the pattern matches all of the text. `*` stands for any text, `?` for any byte, `[a-c]` for one of
// these, `[^a-c]` for any other, and a backslash makes the next byte an ordinary one.
[[nodiscard]] bool glob_matches(std::string_view pattern, std::string_view text);
// What every text that the pattern matches begins with.
[[nodiscard]] std::string literal_prefix(std::string_view pattern);

// Infinity is a number too. nullopt for anything else, and for what is beyond the range of a double.
[[nodiscard]] std::optional<double> real_number(std::string_view text);
// With 17 digits, as Redis writes scores.
[[nodiscard]] std::string real_text(double value);
// With as few digits as give the same number, in the notation that Redis chooses from 7.2 on.
[[nodiscard]] std::string short_real_text(double value);

// A number with 17 decimal places. Redis adds those in `long double`, which differs between processors.
class Decimal {
 public:
  // nullopt if the text is no finite number.
  [[nodiscard]] static std::optional<Decimal> of(std::string_view text);
  [[nodiscard]] Decimal operator+(const Decimal& other) const;
  // Without an exponent, and without zeros at the end of its fraction.
  [[nodiscard]] std::string text() const;

 private:
  bool is_negative_ = false;
  std::string digits_;  // the lowest first, and no zeros above the highest
};

}  // namespace patronus::redis
