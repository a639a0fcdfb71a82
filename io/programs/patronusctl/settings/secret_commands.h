// patronusctl secret: replaces the cluster secret while the cluster serves.
#pragma once

#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {

void add_secret_commands(CLI::App& app, const Connection& connection, Run& run);

}  // namespace patronus::ctl
