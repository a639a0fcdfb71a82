// MUTANT(kName) is true while a test has switched off the protection at that place; the simulator or a unit
// test must notice that. sim/hooks/mutants.cpp lists the names. Mutants exist only in builds with
// PATRONUS_MUTANTS; elsewhere, MUTANT(x) is the constant false.
#pragma once

#include "core/base/test_hook.h"

namespace patronus {

#ifdef PATRONUS_MUTANTS
extern TestHook<const char*> active_mutant;  // its name, or null
[[nodiscard]] bool names_active_mutant(const char* name);
// This is on hot paths, so only the usual case is inlined.
[[nodiscard]] inline bool is_active_mutant(const char* name) {
  return active_mutant.get() != nullptr && names_active_mutant(name);
}
#define MUTANT(name) ::patronus::is_active_mutant(#name)
#else
#define MUTANT(name) false
#endif

}  // namespace patronus
