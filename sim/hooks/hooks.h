// The names of test hooks, and a full disk for real files. core/base/test_hook.h says who may link this.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/buggify.h"
#include "core/base/mutant.h"

namespace patronus {

// The mutant with this name, or kNone if there is none.
Mutant mutant_by_name(std::string_view name);
// All names except that of kNone. kVoteTwice is called vote-twice.
std::vector<std::string> mutant_names();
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
