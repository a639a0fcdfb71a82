#include "io/base/state_directory.h"

#include <cstdlib>

namespace patronus {
namespace {

std::string environment_variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no thread changes the environment
  return value == nullptr ? "" : value;
}

}  // namespace

std::string state_directory() {
  const std::string state = environment_variable("XDG_STATE_HOME");
  if (!state.empty()) return state + "/patronusctl";
  const std::string home = environment_variable("HOME");
  return home.empty() ? home : home + "/.local/state/patronusctl";
}

}  // namespace patronus
