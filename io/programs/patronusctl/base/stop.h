// An exception that ends a verb.
#pragma once

#include <string>

namespace patronus::ctl {

struct Stop {
  int code = 0;              // the exit code
  std::string message = {};  // may be empty if it was printed already
};

}  // namespace patronus::ctl
