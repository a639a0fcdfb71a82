// The site agent: the process on a site's machine that responds to probes and sets routes (README.md).
#pragma once

#include "io/programs/sdwan/site/directory.h"

namespace patronus::ctl::agent {

// Runs until SIGTERM or SIGINT, or until the cluster has revoked it. Returns the exit code, or throws Stop.
[[nodiscard]] int run_site_agent(const Directory& directory);

}  // namespace patronus::ctl::agent
