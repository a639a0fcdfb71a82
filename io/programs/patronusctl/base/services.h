// Programs and systemd services of this machine. The functions throw Stop.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace patronus::ctl {

// The path of a program in PATH or /usr/sbin; empty if there is none.
[[nodiscard]] std::string find_program(const std::string& name);
// The message of an error begins with `failure`, and has the program's output.
void run_program(const std::vector<std::string>& command, const std::string& failure);

[[nodiscard]] bool has_systemd();
void systemctl(const std::vector<std::string>& arguments, const std::string& failure);
// Stops a service of Patronus, which then doesn't start at the next boot either.
void stop_for_good(const std::string& service);
// For a question such as is-failed.
[[nodiscard]] bool systemctl_agrees(const std::vector<std::string>& arguments);

// Returns whether it has happened in time.
[[nodiscard]] bool happens_within(Duration timeout, const std::function<bool()>& has_happened);
// The same for a person, who reads "waiting until `what`" on standard error, and then `what`. `service` names
// the log to read if it doesn't happen.
void wait_until(const std::string& what, const std::string& service, Duration timeout,
                const std::function<bool()>& has_happened);

}  // namespace patronus::ctl
