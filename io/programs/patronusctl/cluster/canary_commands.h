// patronusctl node weight and upgrade check: tries a new program on one node, with few clients.
#pragma once

#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {

// The verbs `node` and `upgrade` must exist.
void add_canary_commands(const Verb& top);

}  // namespace patronus::ctl
