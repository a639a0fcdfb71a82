// The request target (RFC 9112 section 3.2): path segments and query parameters.
#pragma once

#include <optional>

#include "io/protocols/http/refusal.h"

namespace patronus::http {

// Fills in segments and query from `request.target`, or returns why it is refused: an empty segment, "." or
// ".." as a segment (also if escaped), a malformed escape, a decoded NUL, decoded bytes that aren't UTF-8, a
// fragment, or a character that isn't printable ASCII. A target in absolute form (http://host/path) is
// reduced to the origin form (/path), since servers must accept both (section 3.2.2). `*` is only for
// OPTIONS.
[[nodiscard]] std::optional<Refusal> parse_target(Request& request);

}  // namespace patronus::http
