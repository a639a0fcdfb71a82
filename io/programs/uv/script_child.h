// The process for scripts: patronusd, started again by a node with one hidden argument. Its standard input
// and output are the socket and the memory of a link to the node (script_link.h).
#pragma once

#include <string_view>

namespace patronus::uv {

inline constexpr std::string_view kScriptChildArgument = "--run-scripts-for-parent";

// False if this machine lets no process install a filter of system calls (seccomp).
[[nodiscard]] bool can_confine_scripts();

[[noreturn]] void run_script_child();

}  // namespace patronus::uv
