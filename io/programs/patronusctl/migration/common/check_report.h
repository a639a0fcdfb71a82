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
  BODY();
  enum class Level : uint8_t { kPassed, kWarning, kProblem };

  Level FIELD_OR(level, Level::kPassed, contract::one_of("ok warning problem"));
  std::string FIELD(code);  // for scripts, such as "quota"
  std::string FIELD(message);
};

struct CheckReport {
  BODY();
  std::vector<CheckFinding> FIELD(findings);
  uint64_t FIELD(keys);               // at the source
  uint64_t FIELD(bytes);              // the quota usage of these keys
  uint64_t FIELD(estimated_seconds);  // for the copy and the comparison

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
};

// Prints a line for each finding and a summary, or JSON. Returns the exit code: kError if there is a problem.
[[nodiscard]] int print_check(const CheckReport& report, Printer printer);

}  // namespace patronus::ctl
