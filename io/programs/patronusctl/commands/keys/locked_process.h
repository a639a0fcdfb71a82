// The command of "patronusctl lock run". Three processes take part:
//
//   front    the one that was started. To its parent it looks like the command: it stops, continues and
//            ends as that does, and passes signals on (lock_commands.cpp).
//   keeper   its child, which renews the lock and ends the command when that fails. It has a session of its
//            own, so nothing that stops or kills the job reaches it.
//   command  the keeper's child. It stays in the front's process group, and so keeps the terminal.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <vector>

namespace patronus::ctl {

// The signal by which the keeper tells the front what has stopped the command; 0 when it goes on. A real-time
// signal, since the kernel merges others.
[[nodiscard]] inline int stop_report() { return SIGRTMAX; }

// Used by the keeper.
class LockedProcess {
 public:
  // Starts the command. Call it while there is only one thread, with all signals blocked. As in a shell, the
  // exit code is 127 if there is no such program, and 126 if it can't be run.
  LockedProcess(const std::vector<std::string>& command, pid_t front);
  LockedProcess(const LockedProcess&) = delete;
  LockedProcess& operator=(const LockedProcess&) = delete;

  // Waits for the command's end, at most this long, and returns its status as waitpid() does. Meanwhile it
  // passes signals on to the command, and stops and continues the front with it. If the front is killed, so
  // is everything.
  [[nodiscard]] std::optional<int> wait(std::chrono::milliseconds patience);
  // After the command's end: whether something that it has started still runs. Daemons don't count.
  [[nodiscard]] bool has_leftovers() const;
  void kill_leftovers() const;

 private:
  void take_reports();

  pid_t front_;
  pid_t session_;
  pid_t pid_ = -1;
  std::optional<int> status_;
  bool has_continued_ = false;  // since the last wait()
};

// Ends this process like one with that status.
[[noreturn]] void end_like(int status);

}  // namespace patronus::ctl
