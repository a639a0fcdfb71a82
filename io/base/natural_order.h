// The order in which people expect names: site-2 before site-10, whatever the case and the accents.
#pragma once

#include <string>
#include <string_view>

namespace patronus {

// Returns a sort key: comparing two keys bytewise gives the natural order. Different names have different
// keys.
[[nodiscard]] std::string natural_key(std::string_view name);

}  // namespace patronus
