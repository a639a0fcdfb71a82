// Reads environment variables.
#pragma once

#include <cstdlib>
#include <string>

namespace patronus::ctl {

// The variable's value; empty if it isn't set.
[[nodiscard]] inline std::string variable_or_empty(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no other thread sets variables
  return value == nullptr ? "" : value;
}

}  // namespace patronus::ctl
