// Reads a password from PATRONUS_PASSWORD, or from the terminal without echo.
#pragma once

#include <optional>
#include <string>

namespace patronus::ctl {

// A line, without echo; nullopt if there is no terminal.
[[nodiscard]] std::optional<std::string> read_at_terminal(const std::string& prompt);

// Shows `prompt` at the terminal. Throws Stop if none is typed, or there is neither a terminal nor the
// variable.
[[nodiscard]] std::string read_password(const std::string& prompt);
// The same for a new password, which must be typed twice at a terminal.
[[nodiscard]] std::string read_new_password(const std::string& prompt);

}  // namespace patronus::ctl
