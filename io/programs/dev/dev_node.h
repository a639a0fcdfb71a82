// patronusd --dev: one node on loopback that needs no setting.
//
// The node is an ordinary patronusd in a child process, so no code of a production node knows this mode. The
// parent chooses the settings, creates the administrator, and deletes temporary data however the node ends.
#pragma once

#include <functional>
#include <map>
#include <string>

namespace patronus::dev {

// The user's flags, by the setting's name, such as DATA_DIR.
using Flags = std::map<std::string, std::string, std::less<>>;

// Runs until a signal comes or the node ends, and returns the exit code. The process must have one thread.
[[nodiscard]] int run_dev_node(Flags flags);

}  // namespace patronus::dev
