// Other names that people type for commands out of habit, such as ls for list.
#pragma once

#include "io/programs/patronusctl/base/parser_fwd.h"

namespace patronus::ctl {

// Makes the parser accept them in every group of commands that doesn't use the name itself.
void add_aliases(CLI::App& app);
// Help lists each command under one name.
void remove_aliases(CLI::App& app);

}  // namespace patronus::ctl
