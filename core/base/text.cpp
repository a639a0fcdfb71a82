#include "core/base/text.h"

namespace patronus {
namespace {

constexpr std::string_view kLowerHexDigits = "0123456789abcdef";

}  // namespace

std::string ascii_lower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

std::string ascii_upper(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

std::string hex_encoded(std::string_view bytes) {
  std::string text(bytes.size() * 2, '0');
  for (size_t i = 0; i < bytes.size(); ++i) {
    const auto byte = static_cast<unsigned char>(bytes[i]);
    text[2 * i] = kLowerHexDigits[byte / 16];
    text[2 * i + 1] = kLowerHexDigits[byte % 16];
  }
  return text;
}

bool is_lower_hex(std::string_view text) {
  return text.find_first_not_of(kLowerHexDigits) == std::string_view::npos;
}

}  // namespace patronus
