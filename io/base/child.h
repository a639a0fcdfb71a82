// Runs other programs, without a shell.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"

namespace patronus {

using ChildCommand = std::vector<std::string>;  // the program, searched in PATH, and its arguments

struct ChildOptions {
  // At least this much of the end of its standard output and error is kept. With 0, both go to this program's
  // standard error.
  size_t output_bytes_max = size_t{64} << 10U;
  std::string_view input = {};
  // It gets a process group of its own, which end() kills at once, and inherits no files or ignored signals.
  bool is_isolated = false;
  const std::atomic<bool>* is_stopping = nullptr;  // makes run_child() give up
  // Each as NAME=VALUE, besides those of this process. Unlike arguments, other users can't read them.
  std::vector<std::string> variables = {};
};

class Child {
 public:
  // The child is terminated when the calling thread ends. The error is one line.
  static Result<Child> start(ChildCommand command, const ChildOptions& options = {});

  Child(Child&& other) noexcept { *this = std::move(other); }
  Child& operator=(Child&& other) noexcept;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  ~Child() { end(); }

  // Reads the child's output, for which it waits up to `wait_ms`. Returns its exit code once it has ended
  // (128 plus the signal's number if a signal ended it).
  [[nodiscard]] std::optional<int> poll(int wait_ms = 0);
  // Sends SIGTERM, and SIGKILL if the child still runs after `patience`. Returns when it has ended.
  void end(std::chrono::milliseconds timeout = std::chrono::seconds(5));
  const std::string& output() const { return output_; }
  pid_t pid() const { return pid_; }
  int signal() const { return signal_; }  // that has ended it, or 0

 private:
  Child() = default;
  void read_pipe();

  pid_t pid_ = -1;
  int pipe_ = -1;
  std::string output_;
  std::optional<int> code_;
  int signal_ = 0;
  size_t output_bytes_max_ = 0;
  bool is_isolated_ = false;
};

struct Ended {
  int code = 0;
  int signal = 0;
  std::string output;
};
// Runs a program until it ends and calls `meanwhile` every few milliseconds. Ends it after `patience` and
// returns an error.
Result<Ended> run_child(const ChildCommand& command, std::chrono::nanoseconds timeout,
                        const std::function<void()>& meanwhile = {}, const ChildOptions& options = {});

}  // namespace patronus
