// Short ways to read the members of a JSON object.
#pragma once

#include <string>

#include "io/base/json/value.h"

namespace patronus::json {

// A member as text. "-" if it is null or missing, or if `object` is no object.
[[nodiscard]] std::string text_of(const picojson::value& object, const std::string& member);
[[nodiscard]] bool is_true(const picojson::value& object, const std::string& member);
// The member if it is an array, else an empty one.
[[nodiscard]] const picojson::array& array_of(const picojson::value& object, const std::string& member);

}  // namespace patronus::json
