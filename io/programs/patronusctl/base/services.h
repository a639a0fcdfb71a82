// Programs, files and systemd services of this machine. The functions throw Stop.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace patronus::ctl {

// The path of a program in PATH or /usr/sbin; empty if there is none.
[[nodiscard]] std::string find_program(const std::string& name);
// Runs a program. If it fails, throws Stop with `failure` followed by the program's output.
void run_program(const std::vector<std::string>& command, const std::string& failure);

// Deletes a file, or a directory with its content. The path needn't exist.
void delete_tree(const std::string& path);

[[nodiscard]] bool has_systemd();
void systemctl(const std::vector<std::string>& arguments, const std::string& failure);
// Stops a service of Patronus, which then doesn't start at the next boot either.
void stop_for_good(const std::string& service);
// Runs a systemctl query such as is-failed, and returns true if it exits with 0.
[[nodiscard]] bool systemctl_agrees(const std::vector<std::string>& arguments);

// Polls `has_happened` until it returns true. Returns false after the timeout.
[[nodiscard]] bool happens_within(Duration timeout, const std::function<bool()>& has_happened);
// Like happens_within(), but prints "waiting until `what`" to standard error, and `what` on success. Throws
// Stop if the timeout passes or `service` fails.
void wait_until(const std::string& what, const std::string& service, Duration timeout,
                const std::function<bool()>& has_happened);

}  // namespace patronus::ctl
