// The names of test hooks, and a full disk for real files. core/base/test_hook.h says who may link this.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/buggify.h"

namespace patronus {

// Activates a mutant, such as "kVoteTwice", or none if the text is empty. Returns the previous mutant.
std::string_view set_mutant(std::string_view mutant);
// The names by which commands select mutants: kVoteTwice is called vote-twice.
std::vector<std::string> mutant_names();
// The mutant with such a name, or an empty text.
std::string_view mutant_by_name(std::string_view name);
std::string_view rare_turn_name(RareTurn turn);

// While this exists, the product's writes to the file fail as on a full disk, on all threads.
class FullDisk {
 public:
  explicit FullDisk(std::string path);
  ~FullDisk();
  FullDisk(const FullDisk&) = delete;
  FullDisk& operator=(const FullDisk&) = delete;

 private:
  std::string path_;
};

}  // namespace patronus
