// The settings of a node as they were understood, for patronusctl config validate.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/contract/settings/config.h"

namespace patronus {

// The variable and the value of each of settings(), in that order, with the defaults. A setting that has no
// value has an empty one. The cluster secret isn't shown.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> understood_settings(const Config& config);

}  // namespace patronus
