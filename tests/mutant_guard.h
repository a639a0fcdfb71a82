// Activates a mutant, that is, switches off one protection, for the lifetime of this object.
#pragma once

#include <string_view>

#include "sim/hooks/hooks.h"

namespace patronus::test {

class MutantGuard {
 public:
  explicit MutantGuard(std::string_view mutant) { set_mutant(mutant); }
  ~MutantGuard() { set_mutant(""); }
  MutantGuard(const MutantGuard&) = delete;
  MutantGuard& operator=(const MutantGuard&) = delete;
};

}  // namespace patronus::test
