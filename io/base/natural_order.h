// The order in which people expect names: site-2 before site-10, whatever the case and the accents.
#pragma once

#include <string>
#include <string_view>

namespace patronus {

// Keys compare bytewise in that order. Different names have different keys.
[[nodiscard]] std::string natural_key(std::string_view name);

}  // namespace patronus
