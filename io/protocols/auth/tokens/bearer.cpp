#include "io/protocols/auth/tokens/bearer.h"

#include <algorithm>

#include "io/protocols/auth/limits.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {
namespace {

// A table, since tokens are long and their characters can't be predicted.
constexpr std::array<bool, 256> kToken68Chars = http::alphanumerics_and("-._~+/");

// The b64token of RFC 6750 section 2.1: at least one such character, then any number of "=".
bool is_token68(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  bool is_valid = !text.empty();
#pragma GCC unroll 8
  for (const char c : text) is_valid &= kToken68Chars[static_cast<uint8_t>(c)];
  return is_valid;
}

}  // namespace

std::optional<std::string_view> credentials_of(std::string_view header, std::string_view scheme) {
  header = http::trim(header);
  const size_t space = std::min(header.find(' '), header.size());
  if (!http::equals_ignoring_case(header.substr(0, space), scheme)) return std::nullopt;
  header.remove_prefix(space);
  header.remove_prefix(std::min(header.find_first_not_of(' '), header.size()));
  return header;
}

Result<BearerToken> read_bearer(std::string_view header) {
  const std::optional<std::string_view> credentials = credentials_of(header, "bearer");
  if (!credentials) {
    return Error::invalid("the Authorization header must use the Bearer scheme: \"Bearer <access token>\"");
  }
  header = *credentials;
  if (header.empty())
    return Error::invalid("the Authorization header has no token: expected \"Bearer <access token>\"");
  if (header.size() > limits::kTokenBytesMax) {
    return Error::invalid("the token in the Authorization header is longer than " +
                          std::to_string(limits::kTokenBytesMax) + " bytes");
  }
  if (!is_token68(header)) {
    return Error::invalid(
        "the Authorization header must contain exactly one token, without spaces, commas or quotes");
  }
  return BearerToken{header};
}

}  // namespace patronus::auth
