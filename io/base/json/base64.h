// Base64 (RFC 4648): the standard alphabet with padding (section 4), and the URL-safe alphabet without
// padding (section 5, as in RFC 7515 section 2).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace patronus::json {

[[nodiscard]] std::string base64_encode(std::string_view bytes);

// The decoded bytes; nullopt if `text` isn't canonical: its length is not a multiple of four, padding is
// missing or misplaced, it has an invalid character (also white space), or unused bits are set.
[[nodiscard]] std::optional<std::string> base64_decode(std::string_view text);
// The same, but line ends and unused bits are ignored. The program base64 breaks its lines.
[[nodiscard]] std::optional<std::string> base64_decode_lines(std::string text);

[[nodiscard]] std::string base64url_encode(std::string_view bytes);

// As strict: padding, invalid characters, impossible lengths and set unused bits are refused.
[[nodiscard]] std::optional<std::string> base64url_decode(std::string_view text);

}  // namespace patronus::json
