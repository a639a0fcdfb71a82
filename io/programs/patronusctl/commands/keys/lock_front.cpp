#include "io/programs/patronusctl/commands/keys/lock_front.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <ctime>
#include <optional>
#include <utility>

#include "io/base/process_state.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/commands/keys/descendants.h"
#include "io/programs/patronusctl/commands/keys/locked_process.h"

namespace patronus::ctl {
namespace {

sigset_t only(int number) {
  sigset_t mask;
  sigemptyset(&mask);
  sigaddset(&mask, number);
  return mask;
}

// A signal to the process group has already reached the command, and must not be forwarded. A signal doesn't
// show whether it was sent to the process or to its group. So the witness, a helper process in the same
// group, reports whether it has received the signal too.
class Witness {
 public:
  Witness() {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
    pid_ = ::fork();
    ::close(pid_ == 0 ? ends[0] : ends[1]);
    if (pid_ == 0) answer(ends[1]);
    socket_ = ends[0];
  }
  ~Witness() {
    ::close(socket_);
    if (pid_ <= 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;

  [[nodiscard]] bool has_got(int number) const {
    // If the group was stopped and only this process was continued, the witness is still stopped.
    siginfo_t stop{};
    if (pid_ > 0 && ::waitid(P_PID, static_cast<id_t>(pid_), &stop, WSTOPPED | WNOHANG) == 0 &&
        stop.si_pid == pid_) {
      ::kill(pid_, SIGCONT);
      (void)ask(SIGCONT);
      if (number == SIGCONT) return false;
    }
    return ask(number);
  }

 private:
  [[nodiscard]] bool ask(int number) const {
    bool has = false;
    return ::send(socket_, &number, sizeof number, MSG_NOSIGNAL) > 0 &&
           ::recv(socket_, &has, sizeof has, 0) > 0 && has;
  }

  [[noreturn]] static void answer(int socket) {
    ::prctl(PR_SET_NAME, "lock-witness");
    close_inherited_descriptors();
    // The kernel signals the members of a group one after the other.
    constexpr timespec kSignalTimeout{0, 10'000'000};
    for (int number = 0; ::recv(socket, &number, sizeof number, 0) > 0;) {
      const sigset_t mask = only(number);
      const bool has = ::sigtimedwait(&mask, nullptr, &kSignalTimeout) == number;
      (void)::send(socket, &has, sizeof has, MSG_NOSIGNAL);
    }
    ::_exit(0);
  }

  pid_t pid_ = -1;
  int socket_ = -1;
};

// Suspends this process with the stop signal `number`. Returns when the process is continued.
void stop_by(int number) {
  const sigset_t mask = only(number);
  const auto before = std::signal(number, SIG_DFL);
  std::raise(number);
  ::pthread_sigmask(SIG_UNBLOCK, &mask, nullptr);
  ::pthread_sigmask(SIG_BLOCK, &mask, nullptr);
  std::signal(number, before);
}

// Forwards signals to the keeper process until it exits. Returns its wait status.
int follow(pid_t keeper, const Witness& witness, const sigset_t& signals) {
  close_inherited_descriptors();
  int stop = 0;  // a stop signal to raise once no other signal is pending
  while (true) {
    int status = 0;
    if (::waitpid(keeper, &status, WNOHANG | WUNTRACED) == keeper) {
      if (!WIFSTOPPED(status)) return status;
      ::kill(keeper, SIGCONT);  // it must renew the lock
    }
    siginfo_t signal{};
    constexpr timespec kAtOnce{};
    const int number = ::sigtimedwait(&signals, &signal, stop == 0 ? nullptr : &kAtOnce);
    if (number < 0 && stop != 0) stop_by(std::exchange(stop, 0));
    if (number < 0 || number == SIGCHLD) continue;
    if (signal.si_code > 0 || signal.si_pid != keeper) {
      if (!witness.has_got(number)) ::kill(keeper, number);
    } else if (number == stop_report()) {
      stop = signal.si_value.sival_int;
    }
  }
}

}  // namespace

void stand_for(const std::function<int(pid_t front)>& keep) {
  sigset_t all;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
  adopt_orphans();
  flush_output();
  const pid_t front = ::getpid();
  std::optional<Witness> witness(std::in_place);
  const pid_t keeper = ::fork();
  if (keeper < 0) return;
  if (keeper == 0) {
    ::prctl(PR_SET_NAME, "lock-keeper");
    end_like(keep(front));
  }
  const int status = follow(keeper, *witness, all);
  witness.reset();
  // If the keeper itself was killed, nobody renews the lock.
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) kill_descendants();
  end_like(status);
}

}  // namespace patronus::ctl
