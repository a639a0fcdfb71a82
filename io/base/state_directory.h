// The directory in which patronusctl stores a user's state.
#pragma once

#include <string>

namespace patronus {

// $XDG_STATE_HOME/patronusctl, by default below $HOME/.local/state. Empty if neither variable is set.
[[nodiscard]] std::string state_directory();

}  // namespace patronus
