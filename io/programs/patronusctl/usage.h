// Help texts for 80 columns, and suggestions for wrong command lines.
#pragma once

#include <string>

#include "io/programs/patronusctl/base/parser_fwd.h"

namespace patronus::ctl {

// The help of the program on one screen: its verbs by task, and the names of its options.
[[nodiscard]] std::string overview(const CLI::App& app);

// Wraps the descriptions of all verbs and options so that no line of help is longer than 80 columns.
void fit_help(CLI::App& app);
// One line with the error in the command line and a suggestion.
[[nodiscard]] std::string usage_fault(const CLI::App& app, const CLI::ParseError& error);

}  // namespace patronus::ctl
