#include "io/programs/patronusctl/commands/keys/locked_process.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <utility>

#include "io/base/process_state.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/commands/keys/descendants.h"

namespace patronus::ctl {
namespace {

constexpr int kCannotRun = 126;
constexpr int kNotFound = 127;

[[noreturn]] void become(std::vector<std::string> command, pid_t keeper) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != keeper) ::_exit(kCannotRun);
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  restore_inherited_state();
  ::execvp(arguments[0], arguments.data());
  const int error = errno;
  print_error("can't run " + command.front() + ": " + std::strerror(error));
  ::_exit(error == ENOENT ? kNotFound : kCannotRun);
}

}  // namespace

LockedProcess::LockedProcess(const std::vector<std::string>& command, pid_t front)
    : front_(front), session_(::getsid(0)) {
  adopt_orphans();
  ::prctl(PR_SET_PDEATHSIG, SIGCHLD);  // ends a wait()
  const pid_t keeper = ::getpid();
  // The command begins when this process has left the group. Otherwise both could get a signal for it.
  std::array<int, 2> gate{-1, -1};
  pid_ = ::pipe(gate.data()) == 0 ? ::fork() : -1;
  if (pid_ == 0) {
    ::close(gate[1]);
    char nothing = 0;
    if (::read(gate[0], &nothing, 1) != 0) ::_exit(kCannotRun);
    become(command, keeper);
  }
  if (pid_ < 0) {
    print_error("can't start a process: " + std::string(std::strerror(errno)));
    status_ = W_EXITCODE(kCannotRun, 0);
  }
  ::setsid();
  for (const int end : gate) ::close(end);
  close_inherited_descriptors();
}

void LockedProcess::take_reports() {
  int status = 0;
  for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0;) {
    if (child != pid_) continue;
    if (WIFEXITED(status) || WIFSIGNALED(status)) status_ = status;
    has_continued_ = !WIFSTOPPED(status);
    if (::getppid() != front_) continue;
    ::sigqueue(front_, stop_report(), {.sival_int = has_continued_ ? 0 : WSTOPSIG(status)});
    if (has_continued_) ::kill(front_, SIGCONT);
  }
}

std::optional<int> LockedProcess::wait(std::chrono::milliseconds patience) {
  // Once more, in case the front was just about to stop itself.
  if (std::exchange(has_continued_, false) && ::getppid() == front_) ::kill(front_, SIGCONT);
  sigset_t all;
  sigfillset(&all);
  const auto until = std::chrono::steady_clock::now() + patience;
  while (true) {
    if (::getppid() != front_) kill_descendants();
    take_reports();
    const auto left =
        std::chrono::duration_cast<std::chrono::nanoseconds>(until - std::chrono::steady_clock::now());
    if (status_ || left.count() <= 0) return status_;
    const timespec rest{left.count() / 1'000'000'000, left.count() % 1'000'000'000};
    siginfo_t signal{};
    // This process gets SIGPIPE from itself when a node closes a connection.
    if (::sigtimedwait(&all, &signal, &rest) > 0 && signal.si_signo != SIGCHLD && signal.si_pid != ::getpid())
      ::kill(pid_, signal.si_signo);
  }
}

bool LockedProcess::has_leftovers() const { return !descendants(session_).empty(); }

void LockedProcess::kill_leftovers() const { kill_descendants(session_); }

void end_like(int status) {
  if (WIFSIGNALED(status)) {
    std::signal(WTERMSIG(status), SIG_DFL);
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, WTERMSIG(status));
    ::pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
    std::raise(WTERMSIG(status));
  }
  // Process 1 of a container can't be ended by its own signal.
  constexpr int kBySignal = 128;
  ::_exit(WIFSIGNALED(status) ? kBySignal + WTERMSIG(status) : WEXITSTATUS(status));
}

}  // namespace patronus::ctl
