// Shell completion. The scripts ask the program itself, which uses the same definitions that it parses with.
// So no verb or option can be missing.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/base/parser_fwd.h"

namespace patronus::ctl {

// The first argument in the scripts' calls. The typed words follow.
inline constexpr const char* kCompleteWord = "__complete";

struct Candidate {
  std::string word;
  std::string description;  // one line
};

// Completions for the last word; `words` starts after the program's name. Empty where any text is allowed,
// such as an option's value or a file name.
[[nodiscard]] std::vector<Candidate> candidates(const CLI::App& app, const std::vector<std::string>& words);
// Prints a line for each: word, tab, description.
void print_candidates(const CLI::App& app, const std::vector<std::string>& words);

}  // namespace patronus::ctl
