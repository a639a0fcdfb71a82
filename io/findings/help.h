// How findings are put into words. Used only in io/findings.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "io/findings/findings.h"

namespace patronus::findings {

// A remedy without a command, or one that ends with it.
struct Help {
  std::string advice;
  std::string command{};
  bool is_last_resort = false;
};

[[nodiscard]] inline Finding finding_of(Severity severity, std::string code, const std::string& node,
                                        std::string text, Help help) {
  std::string remedy = help.advice + (help.command.empty() ? "" : ": " + help.command);
  return {severity,           std::move(code),   node,
          std::move(text),    std::move(remedy), std::move(help.command),
          help.is_last_resort};
}

[[nodiscard]] inline std::string plural(uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

}  // namespace patronus::findings
