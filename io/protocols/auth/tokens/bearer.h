// The access token in a request's Authorization header.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace patronus::auth {

// The text after the scheme of an Authorization header (RFC 9110 section 11.4), without spaces around it;
// nullopt if the header has another scheme. `scheme` is in lower case; the header's may have any case.
[[nodiscard]] std::optional<std::string_view> credentials_of(std::string_view header,
                                                             std::string_view scheme);

struct BearerToken {
  std::string_view text;
};

// Reads the value of an Authorization header as in RFC 6750 section 2.1: "Bearer" in any case (RFC 9110
// section 11.1), at least one space, and one token of at most limits::kTokenBytesMax bytes. Otherwise returns
// the reason, for the client; it never repeats the header's text. The token points into `header`.
Result<BearerToken> read_bearer(std::string_view header);

}  // namespace patronus::auth
