// Runs the programs that set routes (ip, wg or the operator's route program) and describes their failures.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::ctl::routing {

struct ProgramResult {
  std::string error = {};   // empty for exit code 0; otherwise such as "ip exited with code 2"
  std::string output = {};  // standard output and standard error together
};

// The first argument is the program's path.
using RunProgram =
    std::function<ProgramResult(const std::vector<std::string>& command, std::string_view input)>;

// Kills the program's process group when the time is over, or `is_stopping` becomes true.
[[nodiscard]] ProgramResult run_with_input(const std::vector<std::string>& command, std::string_view input,
                                           std::chrono::seconds time_limit,
                                           const std::atomic<bool>& is_stopping);

// Returns the error followed by the last line of the output, which usually names the cause. The result is
// valid UTF-8.
[[nodiscard]] std::string failure_of(const ProgramResult& result);

}  // namespace patronus::ctl::routing
