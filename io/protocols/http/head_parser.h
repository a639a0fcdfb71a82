// Parses request heads with llhttp.
#pragma once

#include <optional>
#include <string_view>

#include "io/protocols/http/refusal.h"

namespace patronus::http {

// Parses a complete head, from the method to the empty line, that HeadScanner has accepted. Fills in target
// and headers of `request`: names in lower case, values without surrounding white space. Otherwise returns
// what llhttp refuses.
[[nodiscard]] std::optional<Refusal> parse_head(std::string_view head, Request& request);

}  // namespace patronus::http
