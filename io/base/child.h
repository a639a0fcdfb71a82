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
  // At least the last so many bytes of the child's standard output and error are kept. With 0, both streams
  // go to this process's standard error.
  size_t output_bytes_max = size_t{64} << 10U;
  std::string_view input = {};
  // An isolated child gets its own process group, which end() kills at once, and inherits no files or ignored
  // signals.
  bool is_isolated = false;
  const std::atomic<bool>* is_stopping = nullptr;  // when it becomes true, run_child() stops the child
  // Environment variables (NAME=VALUE) in addition to those of this process. Other users can read a child's
  // arguments, but not its environment.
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
  // Sends SIGTERM, and SIGKILL if the child still runs after `timeout`. Returns when the child has exited.
  void end(std::chrono::milliseconds timeout = std::chrono::seconds(5));
  const std::string& output() const { return output_; }
  pid_t pid() const { return pid_; }
  int signal() const { return signal_; }  // the signal that killed the child, or 0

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
// Runs a program until it exits, and calls `meanwhile` every few milliseconds. After `timeout`, stops the
// program and returns an error.
Result<Ended> run_child(const ChildCommand& command, std::chrono::nanoseconds timeout,
                        const std::function<void()>& meanwhile = {}, const ChildOptions& options = {});

}  // namespace patronus
