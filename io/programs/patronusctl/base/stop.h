// Stop is the exception that ends a command with an exit code and an error message.
#pragma once

#include <string>
#include <utility>

#include "core/base/result.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl {

struct Stop {
  int code = 0;              // the exit code
  std::string message = {};  // may be empty if it was printed already
};

// Returns the result's value. For an error, throws Stop with `before` followed by the error's message.
template <typename T>
T or_stop(Result<T> result, const std::string& before = "", int code = kError) {
  if (!result.ok()) throw Stop{code, before + result.message()};
  return *std::move(result);
}

}  // namespace patronus::ctl
