// A client that needs one of a few locks again and again, as others do: it creates a lease, waits for the
// lock, writes with its fencing token, renews the lease, and releases the lock. Sometimes it dies or hangs
// instead, or comes back after its lease has ended and still writes. It asks any node, and repeats a request
// at another one if there is no answer.
#pragma once

#include <functional>
#include <string>

#include "sim/checkers/lock_checker.h"
#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kLockerHost = 3040;  // the first of them
inline constexpr Duration kLockerTtlMax = std::chrono::seconds(2);
inline constexpr Duration kLockerPauseMax = std::chrono::milliseconds(200);  // between two requests

class Locker {
 public:
  Locker(uint32_t number, const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
         LockChecker& checker);
  Locker(const Locker&) = delete;
  Locker& operator=(const Locker&) = delete;

  void start() { rest(); }
  // Asks for no further lock, but keeps the one that it has or waits for.
  void stay();
  // Releases its lock as soon as it has it, and then stops.
  void finish();
  bool idle() const { return !is_busy_; }
  Exchange& exchange() { return exchange_; }
  uint64_t acquired() const { return acquired_; }
  // How often a client found that it had lost a lock.
  uint64_t lost() const { return lost_; }

 private:
  enum class Stage { kWorking, kStaying, kFinishing };
  using Next = std::function<void(const HttpAnswer&)>;
  struct Request {
    std::string method;
    std::string path;
    std::string body;
    Duration patience;   // until it is repeated the first time
    Next next;           // gets the first answer that states a result
    bool waits = false;  // for the lock
  };

  void rest();
  void begin();
  void send(Request request);
  void attempt();
  void log_in();
  void pause_until(Instant end, std::function<void()> next);

  void grant();
  void ask();
  void asked(const HttpAnswer& answer);
  void hold();
  void work();
  void renew();
  void write(const std::function<void()>& next);
  void let_go();
  void release();
  void end_lease();
  void hang();

  // The lease was renewed by the last request or later, so it lasts at least until then.
  void renewed();
  // The client is told that its lease has ended, or that it doesn't hold the lock. Its lease must be over.
  void lost(const HttpAnswer& answer);
  bool knows_lease() const { return events_.now() < until_; }
  std::string lock_path() const { return "/api/v1/locks/sim/" + lock_; }
  [[noreturn]] void violate(const std::string& what, const HttpAnswer& answer) const;
  void tell(const std::string& text) const;

  uint32_t number_;
  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Trace& trace_;
  LockChecker& checker_;
  Exchange exchange_;
  Stage stage_ = Stage::kWorking;
  bool is_busy_ = false;
  std::string token_;  // of its session
  Request request_;    // without an answer yet
  uint32_t attempts_ = 0;
  Instant sent_;                // the last attempt
  std::function<void()> then_;  // after a pause
  uint64_t pause_ = 0;          // numbers the pauses; the timer of one that was cut short does nothing

  std::string lock_;
  std::string lease_;  // empty: it comes with the lock
  uint32_t ttl_s_ = 1;
  Instant until_;  // the lease surely lasts so long
  uint64_t fencing_ = 0;
  uint32_t steps_ = 0;  // of work with the lock that are left
  uint64_t acquired_ = 0;
  uint64_t lost_ = 0;
};

}  // namespace patronus::sim
