// Checks a JSON text before picojson parses it.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "io/base/json/json.h"

namespace patronus::json {

// What is wrong with `text` as strict JSON within `limits` (see parse()); nullopt if it is valid. One pass
// without recursion; keys are kept only while their object is open.
[[nodiscard]] std::optional<Error> validate(std::string_view text, const ParseLimits& limits);
// The size of the first value with the white space around it, by the rules of take_value().
Result<size_t, Error> validate_first(std::string_view text, const ParseLimits& limits);

}  // namespace patronus::json
