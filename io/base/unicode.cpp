#include "io/base/unicode.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>

#include "core/base/text.h"
#include "io/base/text.h"

namespace patronus {
namespace {

constexpr int32_t kInvalidByte = -1;
constexpr int32_t kReplacementCharacter = 0xFFFD;

const utf8proc_uint8_t* unsigned_bytes(std::string_view text) {
  return reinterpret_cast<const utf8proc_uint8_t*>(text.data());
}

// Calls `visit` with each code point, or kInvalidByte, and its bytes.
template <typename Visit>
void for_each_code_point(std::string_view text, const Visit& visit) {
  while (!text.empty()) {
    int32_t point = kInvalidByte;
    const utf8proc_ssize_t read =
        utf8proc_iterate(unsigned_bytes(text), static_cast<utf8proc_ssize_t>(text.size()), &point);
    const size_t size = read > 0 ? static_cast<size_t>(read) : 1;
    visit(read > 0 ? point : kInvalidByte, text.substr(0, size));
    text.remove_prefix(size);
  }
}

std::string normalized(std::string_view text, utf8proc_option_t form) {
  if (is_ascii(text)) return std::string(text);
  utf8proc_uint8_t* result = nullptr;
  const utf8proc_ssize_t size =
      utf8proc_map(unsigned_bytes(text), static_cast<utf8proc_ssize_t>(text.size()), &result, form);
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(result, &std::free);
  return size < 0 ? std::string(text) : std::string(result, result + size);
}

bool controls_terminal(int32_t point) {
  const bool is_control = point < 0x20 || (point >= 0x7F && point <= 0x9F);
  // Marks, the separators of lines and paragraphs, embeddings, overrides and isolates (UAX #9).
  const bool is_bidirectional = point == 0x061C || point == 0x200E || point == 0x200F ||
                                (point >= 0x2028 && point <= 0x202E) || (point >= 0x2066 && point <= 0x2069);
  return is_control || is_bidirectional;
}

}  // namespace

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

std::string composed(std::string_view text) { return normalized(text, UTF8PROC_COMPOSE); }
std::string decomposed(std::string_view text) { return normalized(text, UTF8PROC_DECOMPOSE); }

std::string folded(std::string_view text) {
  if (is_ascii(text)) return ascii_lower(text);
  // The options are bits of one enumeration.
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange)
  constexpr auto kOptions = static_cast<utf8proc_option_t>(
      UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_STRIPMARK | UTF8PROC_IGNORE);
  std::string result;
  for_each_code_point(text, [&](int32_t point, std::string_view bytes) {
    std::array<utf8proc_int32_t, 32> parts{};  // the longest decomposition has 18
    // Upper case first: the Turkish "ı" has no folding, but becomes "I".
    const utf8proc_ssize_t count =
        point == kInvalidByte
            ? -1
            : utf8proc_decompose_char(utf8proc_toupper(point), parts.data(), parts.size(), kOptions, nullptr);
    if (count < 0 || std::cmp_greater(count, parts.size())) {
      result += bytes;
      return;
    }
    for (size_t i = 0; std::cmp_less(i, count); ++i) {
      std::array<utf8proc_uint8_t, 4> encoded{};
      result.append(encoded.begin(), encoded.begin() + utf8proc_encode_char(parts[i], encoded.data()));
    }
  });
  return result;
}

bool is_worth_composing(std::string_view text) {
  constexpr size_t kMarksInARowMax = 8;
  size_t in_a_row = 0;
  size_t most = 0;
  for_each_code_point(text, [&](int32_t point, std::string_view) {
    const utf8proc_category_t category = utf8proc_category(point);
    const bool combines = category == UTF8PROC_CATEGORY_MN || category == UTF8PROC_CATEGORY_MC ||
                          (point >= 0x1160 && point < 0x1200);
    in_a_row = combines ? in_a_row + 1 : 0;
    most = std::max(most, in_a_row);
  });
  return most > 0 && most <= kMarksInARowMax;
}

std::string without_stray_spaces(std::string_view text) {
  std::string kept;
  size_t end = 0;  // the offset after the last character that is not a space
  for_each_code_point(text, [&](int32_t point, std::string_view bytes) {
    const bool is_space = trimmed(bytes).empty() || utf8proc_category(point) == UTF8PROC_CATEGORY_ZS;
    if (point == 0x200B || point == 0x2060 || point == 0xFEFF || (is_space && kept.empty())) return;
    kept += bytes;
    if (!is_space) end = kept.size();
  });
  kept.resize(end);
  return kept;
}

std::string normal_email(std::string_view address) {
  std::string lower;
  for_each_code_point(composed(without_stray_spaces(address)), [&](int32_t point, std::string_view bytes) {
    if (point == kInvalidByte) {
      lower += bytes;
      return;
    }
    std::array<utf8proc_uint8_t, 4> encoded{};
    const utf8proc_ssize_t size = utf8proc_encode_char(utf8proc_tolower(point), encoded.data());
    lower.append(encoded.begin(), encoded.begin() + size);
  });
  return composed(lower);
}

std::string for_terminal(std::string_view text, std::string_view kept) {
  std::string safe;
  safe.reserve(text.size());
  for_each_code_point(text, [&](int32_t point, std::string_view bytes) {
    if (!controls_terminal(point) || (bytes.size() == 1 && kept.contains(bytes))) {
      safe += bytes;
      return;
    }
    const auto escaped = static_cast<uint32_t>(point == kInvalidByte ? kReplacementCharacter : point);
    safe += "\\u" + hex_encoded(std::string{static_cast<char>(escaped >> 8U), static_cast<char>(escaped)});
  });
  return safe;
}

std::string_view whole_characters(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && (static_cast<uint8_t>(text[bytes_max]) & 0xC0U) == 0x80U) --bytes_max;
  return text.substr(0, bytes_max);
}

size_t terminal_width(std::string_view text) {
  size_t width = 0;
  for_each_code_point(text, [&](int32_t point, std::string_view) {
    width += point == kInvalidByte ? 1 : static_cast<size_t>(utf8proc_charwidth(point));
  });
  return width;
}

}  // namespace patronus
