#include "core/base/test_hook.h"

#include <string_view>

#include "core/base/buggify.h"
#include "core/base/ceiling.h"
#include "core/base/mutant.h"

#ifdef PATRONUS_MUTANTS
namespace patronus {

// A program that reads a hook contains this text, also without its symbols (tests/core/stripped_test.py).
[[gnu::used]] constexpr char kTestHookMark[] = "this program has test hooks";

constinit TestHook<const char*> active_mutant;
constinit thread_local TestHook<Rarities*> rarities;
constinit thread_local TestHook<const Ceilings*> ceilings;

bool names_active_mutant(const char* name) { return std::string_view(active_mutant.get()) == name; }

}  // namespace patronus
#endif
