// patronusctl lock: runs a command on one machine only, and shows and releases locks.
#include "io/programs/patronusctl/client/commands.h"

#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <mutex>
#include <optional>
#include <thread>

#include "io/base/limits.h"
#include "io/base/values/duration.h"
#include "io/contract/keys/locks.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/descendants.h"
#include "io/programs/patronusctl/keys/lock_front.h"
#include "io/programs/patronusctl/keys/locked_process.h"

namespace patronus::ctl {
namespace {

// Unlike std::chrono::steady_clock, it also counts while the machine is suspended.
struct LockClock {
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<LockClock>;
  [[maybe_unused]] static constexpr bool is_steady = true;
  static time_point now() {
    timespec time{};
    ::clock_gettime(CLOCK_BOOTTIME, &time);
    return time_point(std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec));
  }
};

constexpr std::string_view kUsualNamespace = "locks";
constexpr auto kLockRetry = std::chrono::seconds(1);
// How long the release of a lock may take after the command has ended. Enough for an election after a crash.
constexpr auto kReleaseMax = std::chrono::seconds(5);
// For what the command leaves behind to end by itself, such as a filter of its output.
constexpr auto kLeftoverPatience = std::chrono::seconds(2);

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

// A lock that this process holds.
struct HeldLock {
  std::string name;
  std::string lease;
  std::string token;
  LockClock::time_point since;  // it was held at this time, or later
};

// Releases the lock too, or leaves its queue.
HttpReply end_lease(Cluster& cluster, const std::string& lease) {
  return cluster.ask(to(contract::kEndLease, lease).repeatable());
}

// With the same lease, it has the same effect again.
HttpReply ask_for_lock(Cluster& cluster, const HeldLock& lock, int64_t wait_seconds) {
  return cluster.ask(
      to_lock(contract::kAcquireLock, lock.name).with({lock.lease, 0, wait_seconds}).repeatable());
}

// Waits for the lock.
HeldLock acquire_lock(Cluster& cluster, const LockGiven& g, std::chrono::seconds ttl,
                      std::optional<Duration> patience, Duration timeout) {
  HeldLock lock{g.name, "", "", {}};
  const auto end = patience ? LockClock::now() + *patience : LockClock::time_point::max();
  // The node must answer within the timeout of a request.
  const int64_t wait_max = std::clamp<int64_t>(timeout / std::chrono::seconds(1) - 3, 1,
                                               limits::kLockWaitMax / std::chrono::seconds(1));
  bool was_served = false;  // so the endpoints and the token are right
  while (true) {
    const auto begun = LockClock::now();
    HttpReply reply;
    if (lock.lease.empty()) {
      reply = cluster.ask(to(contract::kGrantLease).with({ttl.count()}));
      lock.lease = Answer<contract::Lease>(reply)->id;
    }
    was_served = was_served || !lock.lease.empty();
    if (!lock.lease.empty()) {
      const auto left = std::chrono::ceil<std::chrono::seconds>(end - LockClock::now()).count();
      const int64_t wait = patience ? std::clamp<int64_t>(left, 0, wait_max) : wait_max;
      reply = ask_for_lock(cluster, lock, wait);
      // Renewed at once, since the answer may have taken long.
      const auto asked = LockClock::now();
      if (reply.status == 200) reply = ask_for_lock(cluster, lock, 0);
      if (reply.status == 200) {
        lock.token = shown(Answer<contract::HeldLock>(reply)->fencing_token);
        lock.since = asked;
        return lock;
      }
    }
    const std::string code = problem_of(reply).code;
    const bool has_ended = code == "lease_not_found";  // for example while no node could be reached
    const bool is_outage = was_served && (reply.status == 0 || reply.status >= 500);
    if (LockClock::now() >= end || (code != "lock_held" && !has_ended && !is_outage)) {
      // Otherwise its place in the queue, or the lock itself, delays others.
      if (!lock.lease.empty() && !has_ended) (void)end_lease(cluster, lock.lease);
      throw Stop{explain(reply)};
    }
    if (has_ended) lock.lease.clear();
    // A node that drains, or has too many clients that wait, answers at once.
    if (is_outage || LockClock::now() - begun < kLockRetry) std::this_thread::sleep_for(kLockRetry);
  }
}

// Renews the lock in a thread of its own, so that a slow answer doesn't delay what follows from the time.
class LockKeeper {
 public:
  LockKeeper(const Connection& connection, const HeldLock& lock, std::chrono::seconds ttl)
      : cluster_(with_timeout(connection, ttl)),
        lock_(lock),
        pause_(ttl / 5.0),
        renewed_(lock.since),
        thread_([this] { keep(); }) {}
  ~LockKeeper() {
    {
      const std::lock_guard<std::mutex> guard(mutex_);
      stops_ = true;
    }
    changed_.notify_all();
    cluster_.end_by(std::chrono::steady_clock::now());
    thread_.join();
  }
  LockKeeper(const LockKeeper&) = delete;
  LockKeeper& operator=(const LockKeeper&) = delete;

  // When the last successful renewal was sent. The lock is held for the lease's time after it.
  LockClock::time_point renewed() const { return renewed_; }
  // The cluster says that this client no longer holds the lock. Another one may.
  bool is_lost() const { return is_lost_; }

 private:
  static Connection with_timeout(Connection connection, std::chrono::seconds ttl) {
    connection.timeout = std::to_string(std::max<int64_t>(ttl.count() * 1000 / 5, 500)) + "ms";
    return connection;
  }

  void keep() {
    std::unique_lock<std::mutex> guard(mutex_);
    while (!changed_.wait_for(guard, pause_, [this] { return stops_; })) {
      guard.unlock();
      const auto asked = LockClock::now();
      const HttpReply reply = ask_for_lock(cluster_, lock_, 0);
      if (reply.status == 200 && shown(Answer<contract::HeldLock>(reply)->fencing_token) == lock_.token) {
        renewed_ = asked;
      } else if (reply.status == 200 || reply.status == 404 || reply.status == 409) {
        is_lost_ = true;
        return;
      }
      guard.lock();
    }
  }

  Cluster cluster_;
  const HeldLock lock_;
  const std::chrono::duration<double> pause_;
  std::atomic<LockClock::time_point> renewed_;
  std::atomic<bool> is_lost_ = false;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool stops_ = false;
  std::thread thread_;
};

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
  const LockKeeper keeper(connection, lock, ttl);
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
  const HttpReply reply = end_lease(latest, lock.lease);
  if (reply.status != 204 && reply.status != 404)
    print_warning("could not release lock " + g.name +
                  "; it will be released when its lease expires, within " + g.ttl);
}

int run_with_lock(Cluster& cluster, const Connection& connection, const LockGiven& g) {
  const auto seconds =
      std::chrono::ceil<std::chrono::seconds>(duration_of("--ttl", g.ttl, std::chrono::seconds(5)));
  std::optional<Duration> patience;
  if (!g.wait.empty()) patience = duration_of("--wait", g.wait, Duration{});
  const Duration timeout = connection.request_timeout();
  const HeldLock lock = acquire_lock(cluster, g, seconds, patience, timeout);
  // So that the command can write with the lock.
  ::setenv("PATRONUS_LOCK", full_name(g.name).c_str(), 1);
  ::setenv("PATRONUS_FENCING_TOKEN", lock.token.c_str(), 1);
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
