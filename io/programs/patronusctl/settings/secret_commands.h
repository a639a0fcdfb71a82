// patronusctl secret: replaces the cluster secret while the cluster serves.
#pragma once

#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {

void add_secret_commands(const Verb& top);

}  // namespace patronus::ctl
