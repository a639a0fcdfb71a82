// The systemd service of a site's agent. The functions throw Stop.
#pragma once

#include "io/programs/sdwan/site/directory.h"

namespace patronus::ctl::agent {

inline constexpr const char* kSiteService = "patronus-site";

// True if systemd runs the agent of this directory, which it does only for the default directory.
[[nodiscard]] bool has_service(const Directory& directory);
// Makes sure that systemd knows the unit. If no package has installed it, copies it from the unpacked
// tarball.
void install_service(bool has_tunnels);
void restart_service();
void remove_service();

}  // namespace patronus::ctl::agent
