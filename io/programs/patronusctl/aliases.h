// Other names that people type for commands out of habit, such as ls for list.
#pragma once

#include "io/programs/patronusctl/base/parser_fwd.h"

namespace patronus::ctl {

// Makes the parser accept the aliases in every command group that has no command of the same name.
void add_aliases(CLI::App& app);
// Removes all aliases, so that the help lists each command under one name.
void remove_aliases(CLI::App& app);

}  // namespace patronus::ctl
