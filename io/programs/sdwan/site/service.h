// The systemd service of a site's agent. The functions throw Stop.
#pragma once

#include "io/programs/sdwan/site/directory.h"

namespace patronus::ctl::agent {

inline constexpr const char* kSiteService = "patronus-site";

// The service runs only the agent of the usual directory.
[[nodiscard]] bool has_service(const Directory& directory);
// Makes sure that systemd knows the unit, also that of a tarball which was unpacked anywhere.
void install_service(bool has_tunnels);
void restart_service();
void remove_service();

}  // namespace patronus::ctl::agent
