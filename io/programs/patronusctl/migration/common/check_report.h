// The result of --check, which the commands that move keys from and to other servers share.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/fields.h"
#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl {

struct CheckFinding {
  enum class Level : uint8_t { kPassed, kWarning, kProblem };

  Level level = Level::kPassed;
  std::string code;  // for scripts, such as "quota"
  std::string message;

  contract::Object table() {
    return {{"level", level, contract::one_of("ok warning problem")}, {"code", code}, {"message", message}};
  }
};

struct CheckReport {
  std::vector<CheckFinding> findings;
  uint64_t keys = 0;               // at the source
  uint64_t bytes = 0;              // that these keys count in a quota
  uint64_t estimated_seconds = 0;  // for the copy and the comparison

  void add(CheckFinding::Level level, std::string code, std::string message) {
    findings.push_back({level, std::move(code), std::move(message)});
  }
  void ok(std::string code, std::string message) {
    add(CheckFinding::Level::kPassed, std::move(code), std::move(message));
  }
  void warning(std::string code, std::string message) {
    add(CheckFinding::Level::kWarning, std::move(code), std::move(message));
  }
  void problem(std::string code, std::string message) {
    add(CheckFinding::Level::kProblem, std::move(code), std::move(message));
  }

  contract::Object table() {
    return {
        {"findings", findings}, {"keys", keys}, {"bytes", bytes}, {"estimated_seconds", estimated_seconds}};
  }
};

// Prints a line for each finding and a summary, or JSON. Returns the exit code: kError if there is a problem.
[[nodiscard]] int print_check(const CheckReport& report, Printer printer);

}  // namespace patronus::ctl
