#include "core/state/redis/text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace patronus::redis {
namespace {

constexpr int64_t kDecimalPlaces = 17;
constexpr int64_t kDecimalDigitsMax = 5'000;  // about the range of a long double

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

// Drops a sign at the beginning. True if it is a minus.
bool take_sign(std::string_view& text) {
  const bool is_minus = text.starts_with('-');
  if (is_minus || text.starts_with('+')) text.remove_prefix(1);
  return is_minus;
}

bool has_only_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// True if `c` is in the character class, such as [^a-c], whose '[' is at `at`. Moves `at` past the class. An
// unclosed class extends to the end of the pattern.
bool set_has(std::string_view pattern, size_t& at, char c) {
  ++at;
  const bool excludes = at < pattern.size() && pattern[at] == '^';
  if (excludes) ++at;
  bool has = false;
  const auto code = [](char byte) { return static_cast<unsigned char>(byte); };
  while (at < pattern.size() && pattern[at] != ']') {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    unsigned char first = code(pattern[at]);
    unsigned char last = first;
    if (at + 2 < pattern.size() && pattern[at + 1] == '-' && pattern[at + 2] != ']') {
      at += 2;
      last = code(pattern[at]);
      if (first > last) std::swap(first, last);
    }
    has = has || (code(c) >= first && code(c) <= last);
    ++at;
  }
  if (at < pattern.size()) ++at;
  return has != excludes;
}

// Matches `c` against the pattern item at `at`, which must not be '*', and moves `at` past that item.
bool takes(std::string_view pattern, size_t& at, char c) {
  if (pattern[at] == '[') return set_has(pattern, at, c);
  if (pattern[at] == '\\' && at + 1 < pattern.size()) return pattern[(at += 2) - 1] == c;
  const char own = pattern[at++];
  return own == '?' || own == c;
}

}  // namespace

bool is_word(std::string_view text, std::string_view word) {
  return std::ranges::equal(text, word, {}, lower);
}

bool glob_matches(std::string_view pattern, std::string_view text) {
  size_t at = 0;
  size_t read = 0;
  // For backtracking: the pattern position after the last '*', and the text position at which matching
  // resumed.
  std::optional<size_t> star;
  size_t tried = 0;
  while (read < text.size()) {
    if (at < pattern.size() && pattern[at] == '*') {
      star = ++at;
      tried = read;
    } else if (at < pattern.size() && takes(pattern, at, text[read])) {
      ++read;
    } else if (star) {
      at = *star;
      read = ++tried;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

std::string literal_prefix(std::string_view pattern) {
  std::string prefix;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '*' || pattern[i] == '?' || pattern[i] == '[') break;
    if (pattern[i] == '\\' && i + 1 < pattern.size()) ++i;
    prefix += pattern[i];
  }
  return prefix;
}

std::optional<uint64_t> unsigned_number(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

std::optional<double> real_number(std::string_view text) {
  const bool is_minus = take_sign(text);
  const bool is_hexadecimal = text.starts_with("0x") || text.starts_with("0X");
  if (is_hexadecimal) text.remove_prefix(2);
  double value = 0;
  const auto [end, error] =
      std::from_chars(text.data(), text.data() + text.size(), value,
                      is_hexadecimal ? std::chars_format::hex : std::chars_format::general);
  if (error != std::errc() || end != text.data() + text.size() || text.starts_with('-') || std::isnan(value))
    return std::nullopt;
  return is_minus ? -value : value;
}

std::string real_text(double value) {
  std::array<char, 32> text{};
  return {text.data(),
          std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::general, 17).ptr};
}

std::string short_real_text(double value) {
  constexpr double kLargestWhole = 0x1p62;
  if (std::isnan(value)) return "nan";
  if (std::isinf(value) || value == 0) return real_text(value);
  if (std::abs(value) <= kLargestWhole && value == std::trunc(value))
    return std::to_string(static_cast<int64_t>(value));
  std::array<char, 32> buffer{};
  const auto written = [&](std::chars_format format) {
    return std::string(buffer.data(),
                       std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, format).ptr);
  };
  const std::string scientific = written(std::chars_format::scientific);
  const size_t mark = scientific.find('e');
  std::string digits = scientific.substr(0, mark);
  std::erase(digits, '.');
  int size_of_power = 0;
  std::from_chars(scientific.data() + mark + 2, scientific.data() + scientific.size(), size_of_power);
  const int power = scientific[mark + 1] == '-' ? -size_of_power : size_of_power;
  const int last_power = power + 1 - static_cast<int>(digits.size()) + (value < 0 ? 1 : 0);
  if (last_power >= 0 && last_power < 8) return digits.append(static_cast<size_t>(last_power), '0');
  if (last_power < 0 && (last_power > -7 || size_of_power < 4)) return written(std::chars_format::fixed);
  return scientific.substr(0, mark + 2) + std::to_string(size_of_power);
}

std::optional<Decimal> Decimal::of(std::string_view text) {
  if (std::ssize(text) > kDecimalDigitsMax) return std::nullopt;
  Decimal number;
  number.is_negative_ = take_sign(text);
  int64_t zeros = kDecimalPlaces;  // to append to the digits; if negative, digits to drop
  if (const size_t mark = text.find_first_of("eE"); mark != std::string_view::npos) {
    std::string_view exponent = text.substr(mark + 1);
    const bool is_minus = take_sign(exponent);
    int32_t power = 0;
    if (!has_only_digits(exponent) ||
        std::from_chars(exponent.data(), exponent.data() + exponent.size(), power).ec != std::errc())
      return std::nullopt;
    zeros += is_minus ? -power : power;
    text = text.substr(0, mark);
  }
  std::string& digits = number.digits_ = text;
  if (const size_t point = digits.find('.'); point != std::string::npos) {
    digits.erase(point, 1);
    zeros -= static_cast<int64_t>(digits.size() - point);
  }
  if (!has_only_digits(digits) || std::ssize(digits) + std::abs(zeros) > kDecimalDigitsMax)
    return std::nullopt;
  std::ranges::reverse(digits);
  const auto dropped = static_cast<size_t>(std::max<int64_t>(-zeros, 0));
  Decimal rounding;
  rounding.is_negative_ = number.is_negative_;
  if (dropped > 0 && dropped <= digits.size() && digits[dropped - 1] >= '5') rounding.digits_ = "1";
  digits.replace(0, dropped, static_cast<size_t>(std::max<int64_t>(zeros, 0)), '0');
  digits.erase(digits.find_last_not_of('0') + 1);
  return number + rounding;
}

Decimal Decimal::operator+(const Decimal& other) const {
  const bool is_smaller = digits_.size() != other.digits_.size()
                              ? digits_.size() < other.digits_.size()
                              : std::lexicographical_compare(digits_.rbegin(), digits_.rend(),
                                                             other.digits_.rbegin(), other.digits_.rend());
  Decimal sum = is_smaller ? other : *this;
  const std::string& small = is_smaller ? digits_ : other.digits_;
  const int sign = is_negative_ == other.is_negative_ ? 1 : -1;
  sum.digits_ += '0';
  int carry = 0;
  for (size_t i = 0; i < sum.digits_.size(); ++i) {
    const int digit = sum.digits_[i] - '0' + carry + sign * (i < small.size() ? small[i] - '0' : 0);
    carry = digit < 0 ? -1 : digit / 10;
    sum.digits_[i] = static_cast<char>('0' + digit - 10 * carry);
  }
  sum.digits_.erase(sum.digits_.find_last_not_of('0') + 1);
  return sum;
}

std::string Decimal::text() const {
  constexpr auto kPlaces = static_cast<size_t>(kDecimalPlaces);
  std::string text = digits_;
  text.resize(std::max(text.size(), kPlaces + 1), '0');
  text.insert(kPlaces, 1, '.');
  text.erase(0, text.find_first_not_of('0'));
  if (text.starts_with('.')) text.erase(0, 1);
  if (is_negative_ && !digits_.empty()) text += '-';
  return {text.rbegin(), text.rend()};
}

}  // namespace patronus::redis
