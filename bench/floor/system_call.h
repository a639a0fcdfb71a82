// A failed system call ends patronus-floor, since a measurement with errors has no use.
#pragma once

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace patronus::floor {

// Returns the result of a call that reports errors as -1 and errno.
template <typename Result>
Result checked(Result result, const char* what) {
  if (result >= 0) return result;
  std::fprintf(stderr, "patronus-floor: can't %s: %s\n", what, std::strerror(errno));
  std::_Exit(1);
}

}  // namespace patronus::floor
