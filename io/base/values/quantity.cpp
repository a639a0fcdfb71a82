#include "io/base/values/quantity.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <string>
#include <system_error>

#include "core/base/text.h"
#include "io/base/text.h"

namespace patronus {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::string_view kUnitLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr size_t kFractionDigitsMax = 6;

std::string_view take_span(std::string_view& text, std::string_view characters) {
  const std::string_view front = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(front.size());
  return front;
}

std::optional<uint64_t> value_of_digits(std::string_view digits) {
  uint64_t number = 0;
  const std::errc error = std::from_chars(digits.data(), digits.data() + digits.size(), number).ec;
  return error == std::errc() ? std::optional(number) : std::nullopt;
}

std::optional<uint64_t> factor_of(const std::string& name, std::span<const Unit> units) {
  for (const Unit& unit : units) {
    if (std::ranges::contains(list_items(unit.names), name)) return unit.factor;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Quantity> take_quantity(std::string_view& text, std::span<const Unit> units, uint64_t bare,
                                      uint64_t most) {
  const std::optional<uint64_t> whole = value_of_digits(take_span(text, kDecimalDigits));
  std::string_view decimals = "0";
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    decimals = take_span(text, kDecimalDigits);
  }
  const std::optional<uint64_t> fraction = value_of_digits(decimals);
  take_span(text, " ");
  const std::string name = ascii_lower(take_span(text, kUnitLetters));
  take_span(text, " ");
  const std::optional<uint64_t> factor = name.empty() ? bare : factor_of(name, units);
  if (!whole || !fraction || !factor || decimals.size() > kFractionDigitsMax || *whole > most / *factor)
    return std::nullopt;
  uint64_t scale = 1;
  for (size_t i = 0; i < decimals.size(); ++i) scale *= 10;
  const uint64_t amount = (*whole * *factor) + (*fraction * *factor / scale);
  if (amount > most) return std::nullopt;
  return Quantity{amount, *fraction * *factor % scale == 0, !name.empty()};
}

}  // namespace patronus
