// The process for scripts: patronusd, started again by a node with one hidden argument. Its standard input is
// a socket to the node, on which each message follows its size in four bytes.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace patronus::uv {

inline constexpr std::string_view kScriptChildArgument = "--run-scripts-for-parent";
inline constexpr size_t kScriptHeaderBytes = 4;

void append_script_frame(std::string& out, std::string_view message);
// The size of the message at the start of the bytes, which have at least its header.
[[nodiscard]] size_t script_message_size(std::string_view bytes);

// False if this machine lets no process install a filter of system calls (seccomp).
[[nodiscard]] bool can_confine_scripts();

[[noreturn]] void run_script_child();

}  // namespace patronus::uv
