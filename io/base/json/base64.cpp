#include "io/base/json/base64.h"

#include <absl/strings/escaping.h>

#include "core/base/types.h"

namespace patronus::json {

std::string base64_encode(std::string_view bytes) { return absl::Base64Escape({bytes.data(), bytes.size()}); }

// Abseil also accepts white space, other padding and unused bits, so the text is compared with the canonical.
std::optional<std::string> base64_decode(std::string_view text) {
  std::string bytes;
  if (!absl::Base64Unescape({text.data(), text.size()}, &bytes) || base64_encode(bytes) != text)
    return std::nullopt;
  return bytes;
}

std::optional<std::string> base64_decode_lines(std::string text) {
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  std::string bytes;
  if (text.size() % 4 != 0 || !is_alphanumeric(text, "+/=") || !absl::Base64Unescape(text, &bytes))
    return std::nullopt;
  return bytes;
}

std::string base64url_encode(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> base64url_decode(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes) || base64url_encode(bytes) != text)
    return std::nullopt;
  return bytes;
}

}  // namespace patronus::json
