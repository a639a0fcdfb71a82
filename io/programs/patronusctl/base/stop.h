// An exception that ends a verb.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl {

struct Stop {
  int code = 0;              // the exit code
  std::string message = {};  // may be empty if it was printed already
};

// Throws Stop if there is an error. Its message begins with `before`.
inline void or_stop(const std::optional<std::string>& error, const std::string& before = "",
                    int code = kError) {
  if (error) throw Stop{code, before + *error};
}

// The same for a result, which it returns otherwise.
template <typename T>
T or_stop(std::variant<T, std::string> result, const std::string& before = "", int code = kError) {
  if (const auto* error = std::get_if<std::string>(&result)) throw Stop{code, before + *error};
  return std::get<T>(std::move(result));
}

}  // namespace patronus::ctl
