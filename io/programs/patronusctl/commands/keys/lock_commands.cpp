// patronusctl lock: runs a command on one machine only, and shows and releases locks.
#include "io/programs/patronusctl/client/commands.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "io/base/process_state.h"
#include "io/base/values/duration.h"
#include "io/client/leases.h"
#include "io/contract/keys/locks.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/keys/descendants.h"
#include "io/programs/patronusctl/commands/keys/locked_process.h"

namespace patronus::ctl {
namespace {

using client::HeldLock, client::LockClock;

constexpr std::string_view kUsualNamespace = "locks";
// How long the release of a lock may take after the command has ended. Enough for an election after a crash.
constexpr auto kReleaseMax = std::chrono::seconds(5);
// For what the command leaves behind to end by itself, such as a filter of its output.
constexpr auto kLeftoverPatience = std::chrono::seconds(2);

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

// "patronusctl lock run" has two processes (see locked_process.h). The front is the process that the caller
// has started, and it forwards signals. Its child, the keeper, renews the lock and runs the command.
// Forks the keeper, which calls `keep` with the front's pid and with all signals blocked. `keep` returns a
// wait status, and both processes exit with that status. Returns only if fork() fails.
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

struct LockGiven {
  std::string name;
  std::string ns{kUsualNamespace};
  std::string token;
  std::string ttl = "30s";
  std::string wait;
  std::vector<std::string> command;
};

// NAMESPACE/NAME, of a lock that may be given as NAME.
std::string full_name(const std::string& given) {
  return given.find('/') == std::string::npos ? std::string(kUsualNamespace) + "/" + given : given;
}

auto to_lock(const auto& route, const std::string& given) {
  const std::string name = full_name(given);
  return to(route, name.substr(0, name.find('/')), name.substr(name.find('/') + 1));
}

// Renews the lock. A request gives up in time for the next one.
client::Renewer keeper_of(Connection connection, const HeldLock& lock, std::chrono::seconds ttl) {
  connection.timeout = format_duration(client::renewal_timeout(ttl));
  return {std::make_unique<Cluster>(connection), ttl, lock.since,
          [lock](client::Router& router) { return client::renew_lock(router, lock); }};
}

// Ends the command before another client can have the lock: SIGTERM after three quarters of the lease's time
// without a renewal, SIGKILL after nine tenths. If the machine was suspended for longer, SIGKILL follows at
// once. Returns a status as waitpid() does.
int run_locked(const Connection& connection, const HeldLock& lock, const LockGiven& g,
               std::chrono::seconds ttl, pid_t front) {
  using std::chrono::milliseconds;
  const milliseconds patience = milliseconds(ttl) * 3 / 4;
  const milliseconds limit = milliseconds(ttl) * 9 / 10;
  constexpr int kLost = W_EXITCODE(kConflict, 0);
  if (LockClock::now() >= lock.since + patience) {
    print_error("lock " + g.name + " was acquired too close to its expiry; the command was not run");
    return kLost;
  }
  LockedProcess process(g.command, front);
  const client::Renewer keeper = keeper_of(connection, lock, ttl);
  const auto is_held = [&] { return !keeper.is_lost() && LockClock::now() < keeper.renewed() + patience; };
  while (is_held()) {
    const std::optional<int> status = process.wait(milliseconds(100));
    if (!status) continue;
    const auto until = LockClock::now() + kLeftoverPatience;
    while (process.has_leftovers() && is_held() && LockClock::now() < until)
      std::this_thread::sleep_for(milliseconds(10));
    process.kill_leftovers();
    return *status;
  }
  for (const pid_t one : descendants()) {
    ::kill(one, SIGTERM);
    ::kill(one, SIGCONT);
  }
  // In a thread, since nobody may be reading standard error.
  std::thread notice([&] {
    print_error("lock " + g.name + (keeper.is_lost() ? " was lost" : " could not be renewed") +
                "; terminating the command");
  });
  const auto left = std::chrono::floor<milliseconds>(keeper.renewed() + limit - LockClock::now());
  (void)process.wait(std::clamp(left, milliseconds(0), limit - patience));
  kill_descendants();
  (void)process.wait(milliseconds(100));
  notice.join();
  return kLost;
}

// Releases the lock too. If it fails, the lease ends by itself. The session may have been renewed meanwhile,
// so it is read again.
void give_up(const Connection& connection, const HeldLock& lock, const LockGiven& g) {
  Cluster latest(connection);
  latest.end_by(std::chrono::steady_clock::now() + kReleaseMax);
  const HttpReply reply = latest.ask(client::end_of_lease(lock.lease));
  if (reply.status != 204 && reply.status != 404)
    print_warning("could not release lock " + g.name +
                  "; it will be released when its lease expires, within " + g.ttl);
}

int run_with_lock(Cluster& cluster, const Connection& connection, const LockGiven& g) {
  const auto seconds =
      std::chrono::ceil<std::chrono::seconds>(duration_of("--ttl", g.ttl, std::chrono::seconds(5)));
  std::optional<Duration> patience;
  if (!g.wait.empty()) patience = duration_of("--wait", g.wait, Duration{});
  // The node must answer within the timeout of a request.
  const std::chrono::seconds poll_max =
      std::chrono::floor<std::chrono::seconds>(connection.request_timeout()) - std::chrono::seconds(3);
  const auto acquired = client::acquire_lock([&](const Question& question) { return cluster.ask(question); },
                                             full_name(g.name), seconds, patience, poll_max);
  if (!acquired) return explain(acquired.error());
  const HeldLock& lock = *acquired;
  // So that the command can write with the lock.
  ::setenv("PATRONUS_LOCK", full_name(g.name).c_str(), 1);
  ::setenv("PATRONUS_FENCING_TOKEN", shown(lock.token).c_str(), 1);
  stand_for([&](pid_t front) {
    const int status = run_locked(connection, lock, g, seconds, front);
    give_up(connection, lock, g);
    return status;
  });
  print_error("can't start a process: " + std::string(std::strerror(errno)));
  give_up(connection, lock, g);
  return kError;
}

int release_lock(Cluster& cluster, const LockGiven& g) {
  call(cluster, to_lock(contract::kReleaseLock, g.name).query("fencing_token", g.token));
  return print_done(cluster, "released", "released lock " + g.name);
}

int list_locks(Cluster& cluster, const LockGiven& g) {
  return print_list(cluster, to(contract::kListLocks, g.ns).query("limit", "1000"), [](const auto& lock) {
    return Rows{{"NAME", lock.name},
                {"TOKEN", lock.fencing_token == 0 ? "-" : shown(lock.fencing_token)},
                {"WAITING", shown(lock.waiting)}};
  });
}

}  // namespace

void add_lock_commands(const Verb& top) {
  auto& given = top.keep<LockGiven>();
  const Verb lock = top.group("lock", "Manage distributed locks, which only one client can hold at a time.");
  const Option name("NAME", given.name, "lock name, or NAMESPACE/NAME [namespace: locks]");
  lock.add("run",
           "Run a command while holding a lock, so that it runs on only one machine at a time. Returns the "
           "command's exit code. If the lock is lost, terminates the command and exits with code 6.",
           {run_with_lock, given},
           {name,
            {"COMMAND", given.command, "the program and its arguments, after --"},
            Option("--ttl", given.ttl, "how long the lock remains held if this machine fails; at least 5s")
                .with_default(),
            {"--wait", given.wait,
             "how long to wait while another client holds the lock; 0 fails immediately [no limit]"}});
  lock.add("list", "List the locks held in a namespace and the number of waiting clients.",
           {list_locks, given},
           {Option("NAMESPACE", given.ns, "namespace containing the locks [locks]").required(false)});
  lock.add(
      "release",
      "Forcibly release a lock. Further writes that the previous holder makes under this lock are rejected.",
      {release_lock, given}, {name, {"TOKEN", given.token, "the lock's fencing token, from lock list"}});
}

}  // namespace patronus::ctl
