// Where patronusctl keeps what it remembers for a user.
#pragma once

#include <string>

namespace patronus {

// $XDG_STATE_HOME/patronusctl, by default below $HOME/.local/state. Empty if neither variable is set.
[[nodiscard]] std::string state_directory();

}  // namespace patronus
