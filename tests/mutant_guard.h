// Activates a mutant, that is, switches off one protection, for the lifetime of this object.
#pragma once

#include "core/base/mutant.h"

namespace patronus::test {

class MutantGuard {
 public:
  explicit MutantGuard(Mutant mutant) { active_mutant.set(mutant); }
  ~MutantGuard() { active_mutant.set(Mutant::kNone); }
  MutantGuard(const MutantGuard&) = delete;
  MutantGuard& operator=(const MutantGuard&) = delete;
};

}  // namespace patronus::test
