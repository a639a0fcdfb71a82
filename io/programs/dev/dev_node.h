// patronusd --dev: one node on loopback that needs no setting.
//
// The node is an ordinary patronusd in a child process, which knows of this mode only for --no-password. The
// parent chooses the settings, creates the administrator, and deletes temporary data however the node ends.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "io/contract/settings/config.h"

namespace patronus::dev {

// The user's flags, by the setting's name, such as DATA_DIR.
using Flags = std::map<std::string, std::string, std::less<>>;

// Runs until a signal comes or the node ends, and returns the exit code. The process must have one thread.
[[nodiscard]] int run_dev_node(Flags flags, bool no_password);

// For the child: true if its parent was started with --no-password, and only this machine reaches the node.
[[nodiscard]] bool needs_no_password(const Config& config);

}  // namespace patronus::dev
