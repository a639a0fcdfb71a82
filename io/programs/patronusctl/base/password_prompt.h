// Reads a password from PATRONUS_PASSWORD, or from the terminal without echo.
#pragma once

#include <optional>
#include <string>
#include <variant>

namespace patronus::ctl {

// A line, without echo; nullopt if there is no terminal.
[[nodiscard]] std::optional<std::string> read_at_terminal(const std::string& prompt);

struct Typed {
  std::string password;
};
// Shows `prompt` at the terminal. The error, if there is neither a terminal nor the variable, names a remedy.
[[nodiscard]] std::variant<Typed, std::string> read_password(const std::string& prompt);
// The same for a new password, which must be typed twice at a terminal.
[[nodiscard]] std::variant<Typed, std::string> read_new_password(const std::string& prompt);

}  // namespace patronus::ctl
