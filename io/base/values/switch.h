// Settings that are on or off.
#pragma once

#include <optional>
#include <string_view>

namespace patronus {

// Parses on, true, yes and 1, and off, false, no, none and 0, in any case.
[[nodiscard]] std::optional<bool> parse_switch(std::string_view text);

}  // namespace patronus
