// Linked into patronusd: if the file that MUTANT_FILE names exists, the process runs with the mutant that is
// named there, and deletes the file. So the node is faulty until it restarts.
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>

#include "sim/hooks/hooks.h"

namespace {

[[gnu::constructor]] void activate_mutant() {
  const char* path = std::getenv("MUTANT_FILE");  // NOLINT(concurrency-mt-unsafe)
  std::string name;
  if (path == nullptr || !(std::ifstream(path) >> name)) return;
  patronus::set_mutant(patronus::mutant_by_name(name));
  (void)std::remove(path);
}

}  // namespace
