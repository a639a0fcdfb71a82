// Rules that validate and normalize the arguments of every command.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/base/parser_fwd.h"

namespace patronus::ctl {

// Adds to all options of all verbs:
//  - An empty value is refused, unless it has a meaning. It usually comes from a variable that isn't set, and
//    must not have the effect of leaving the option out.
//  - Tokens and the items of lists lose the white space around them.
//  - Paths are read with parse_path().
void add_value_rules(CLI::App& app);

// The arguments for app.parse(), after add_value_rules(): in reverse order, and changed so that CLI11 takes
// words such as [a,b] as they are.
[[nodiscard]] std::vector<std::string> for_parser(const std::vector<std::string>& arguments);

}  // namespace patronus::ctl
