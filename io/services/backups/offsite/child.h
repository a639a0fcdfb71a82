// Child processes: Litestream, and parts of patronusctl that need their own process. The caller must have
// only one thread.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"

namespace patronus::backup {

using Command = std::vector<std::string>;  // the program, searched in PATH, and its arguments

class Child {
 public:
  enum class Output {
    kShared,  // goes to this program's standard error
    kKept,    // kept in memory: the last kBackupOutputBytesMax bytes
  };
  // The child is terminated when this process ends. The error is one line.
  static Result<Child> start(const Command& command, Output output);

  Child(Child&& other) noexcept
      : pid_(std::exchange(other.pid_, -1)),
        pipe_(std::exchange(other.pipe_, -1)),
        output_(std::move(other.output_)),
        code_(other.code_) {}
  Child& operator=(Child&& other) noexcept;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  ~Child() { end(); }

  // Reads the child's output. Returns its exit code once it has ended (128 plus the signal's number if a
  // signal ended it).
  [[nodiscard]] std::optional<int> poll();
  // Sends SIGTERM, and SIGKILL if the child still runs after `patience`. Returns when it has ended.
  void end(std::chrono::milliseconds patience = std::chrono::seconds(5));
  const std::string& output() const { return output_; }
  pid_t pid() const { return pid_; }

 private:
  Child() = default;
  void read_pipe();

  pid_t pid_ = -1;
  int pipe_ = -1;
  std::string output_;
  std::optional<int> code_;
};

struct Ended {
  int code = 0;
  std::string output;
};
// Runs a program until it ends and calls `meanwhile` every few milliseconds. Ends it after `patience` and
// returns an error.
Result<Ended> run_child(const Command& command, std::chrono::nanoseconds patience,
                        const std::function<void()>& meanwhile = {});

}  // namespace patronus::backup
