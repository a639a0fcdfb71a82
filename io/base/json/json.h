// Strict JSON (RFC 8259) for input from outside. Accepted text has only one meaning.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/base/json/utf8.h"
#include "io/base/json/value.h"

namespace patronus::json {

// Why a text was refused, for the client, and the position of the error in bytes.
struct Error {
  std::string reason;
  size_t offset = 0;
};

struct ParseLimits {
  size_t bytes_max = size_t{2} << 20U;
  size_t depth_max = 32;              // arrays and objects open at once; never more than kDepthCeiling
  size_t members_max = 100000;        // members of all objects and elements of all arrays together
  bool takes_large_integers = false;  // one outside int64 becomes a double
};

// picojson parses nested values by recursion, so this is the maximum depth for any caller.
inline constexpr size_t kDepthCeiling = 64;

// Parses one JSON text. Besides what RFC 8259 refuses, it refuses: a byte order mark, invalid UTF-8 (RFC
// 3629), a surrogate escape without its pair, the same key twice in an object (compared after unescaping),
// integers outside int64, numbers outside the range of a double, and anything over a limit. A number without
// fraction and exponent becomes an int64_t, any other a double. Throws only std::bad_alloc.
Result<picojson::value, Error> parse(std::string_view text, const ParseLimits& limits = {});

// Parses the first of several values, and removes it and the white space after it from the text. For
// protocols that are more tolerant than parse(): of two equal keys the last counts, and an integer outside
// int64 becomes a double.
Result<picojson::value, Error> take_value(std::string_view& text);

// Removes a byte order mark, which parse() refuses. For texts that a person may have saved (RFC 8259 section
// 8.1).
[[nodiscard]] std::string_view without_mark(std::string_view text);

}  // namespace patronus::json
