#include "io/protocols/http/syntax.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string>
#include <system_error>

namespace patronus::http {
namespace {

constexpr std::array<bool, 256> kTokenChars = alphanumerics_and("!#$%&'*+-.^_`|~");

// RFC 9110 section 5.6.4: characters allowed in a quoted string without an escape.
bool is_quoted_char(char c) {
  const auto byte = static_cast<uint8_t>(c);
  return c == '\t' || (byte >= 0x20 && byte != 0x7F && c != '"' && c != '\\');
}

}  // namespace

bool is_token_char(char c) { return kTokenChars[static_cast<uint8_t>(c)]; }

bool is_token(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) { return is_token_char(c); });
}

bool is_alphanumeric(char c) { return is_digit(c) || (to_lower(c) >= 'a' && to_lower(c) <= 'z'); }

std::optional<uint64_t> parse_number(std::string_view text) {
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::string_view trim(std::string_view text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

std::optional<Refusal> check_field_line(std::string_view line, bool is_first) {
  if (line.starts_with(' ') || line.starts_with('\t')) {
    return bad_request(is_first ? "unexpected whitespace before the first header"
                                : "obsolete line folding in a header");
  }
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos) return bad_request("missing colon in header line");
  const std::string_view name = line.substr(0, colon);
  if (name.empty()) return bad_request("empty header name");
  if (name.ends_with(' ') || name.ends_with('\t')) {
    return bad_request("unexpected whitespace between header name and colon");
  }
  if (!is_token(name)) return bad_request("invalid character in header name");
  if (!all_bytes(line.substr(colon + 1), [](uint8_t c) { return !((c < 0x20 && c != '\t') || c == 0x7F); }))
    return bad_request("invalid character in the value of header " + std::string(name));
  return std::nullopt;
}

std::string_view take_token(std::string_view& text) {
  const auto end = std::find_if_not(text.begin(), text.end(), [](char c) { return is_token_char(c); });
  const std::string_view token = text.substr(0, static_cast<size_t>(end - text.begin()));
  text.remove_prefix(token.size());
  return token;
}

std::optional<std::string> take_token_or_string(std::string_view& text) {
  if (!text.starts_with('"')) {
    const std::string_view token = take_token(text);
    return token.empty() ? std::nullopt : std::optional<std::string>(token);
  }
  std::string value;
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text.remove_prefix(i + 1);
      return value;
    }
    const bool is_escape = text[i] == '\\' && i + 1 < text.size();
    if (is_escape) ++i;
    // An escape may also stand for a quote or a backslash, but not for a control character.
    const bool is_escaped = is_escape && (text[i] == '"' || text[i] == '\\');
    if (!is_quoted_char(text[i]) && !is_escaped) return std::nullopt;
    value.push_back(text[i]);
  }
  return std::nullopt;
}

bool is_chunk_extension(std::string_view text) {
  const auto skip_space = [](std::string_view from) {
    return from.substr(std::min(from.find_first_not_of(" \t"), from.size()));
  };
  while (!text.empty()) {
    text = skip_space(text);
    if (!text.starts_with(';')) return false;
    text = skip_space(text.substr(1));
    if (take_token(text).empty()) return false;
    std::string_view value = skip_space(text);
    if (!value.starts_with('=')) continue;
    value = skip_space(value.substr(1));
    if (!take_token_or_string(value)) return false;
    text = value;
  }
  return true;
}

}  // namespace patronus::http
