// Linked into patronusd or patronusctl: the variable HASTE divides their long pauses (core/base/haste.h).
#include "core/base/haste.h"

#include <cstdlib>
#include <string>

namespace {

[[gnu::constructor]] void set_haste() {
  const char* divisor = std::getenv("HASTE");  // NOLINT(concurrency-mt-unsafe)
  if (divisor != nullptr) patronus::haste.set(std::stoi(divisor));
}

}  // namespace
