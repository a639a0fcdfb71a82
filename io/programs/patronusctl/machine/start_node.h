// Starts the node of this machine as a service. The functions throw Stop.
#pragma once

#include <string>

#include "io/programs/patronusctl/certificates/node_files.h"

namespace patronus::ctl {

// Whether the patronusd systemd service exists, and reads its configuration from the directory in `layout`.
[[nodiscard]] bool has_service_for(const NodePlace& layout);
// Throws Stop if the service is missing, or if one of the node's ports is in use.
void check_node_can_start(const NodePlace& layout, const NodeSpot& spot);
// Enables and starts the service, and returns once the node is ready.
void start_node(const std::string& config_file);

}  // namespace patronus::ctl
