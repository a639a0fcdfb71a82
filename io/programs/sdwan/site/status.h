// patronusctl site status, which reads only the files of this machine's agent.
#pragma once

#include "io/programs/patronusctl/base/output.h"
#include "io/programs/sdwan/site/directory.h"

namespace patronus::ctl::agent {

// Returns the exit code. Throws Stop.
int show_site_status(const Directory& directory, Printer printer);

}  // namespace patronus::ctl::agent
