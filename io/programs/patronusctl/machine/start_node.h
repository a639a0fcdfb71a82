// Starts the node of this machine as a service. The functions throw Stop.
#pragma once

#include <string>

#include "io/programs/patronusctl/certificates/node_files.h"

namespace patronus::ctl {

// Whether the package's service would find a node that is set up in this place.
[[nodiscard]] bool has_service_for(const NodePlace& layout);
// Changes nothing.
void check_node_can_start(const NodePlace& layout, const NodeSpot& spot);
// Enables and starts the service, and returns once the node is ready.
void start_node(const std::string& config_file);

}  // namespace patronus::ctl
