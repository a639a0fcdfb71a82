// The order in which passwords are checked. A check is expensive, so a client that requests many must not
// block others: client addresses take turns, and so do the users whose passwords are tried (start-time fair
// queueing). If the queue is full, the job that would run last is dropped.
//
// An attacker with many addresses has many turns. So every other check is reserved for known clients: a user
// who is logged in from an address can log in there again at once, however many unknown clients wait.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "io/protocols/auth/passwords/password_job.h"

namespace patronus::auth {

// Not thread-safe. Wipes passwords from the places they are copied from.
class PasswordQueue {
 public:
  PasswordQueue() = default;
  ~PasswordQueue();
  PasswordQueue(const PasswordQueue&) = delete;
  PasswordQueue& operator=(const PasswordQueue&) = delete;

  // `is_full`: a job must be dropped. Returns the id of the dropped job, which may be the new one.
  [[nodiscard]] std::optional<uint64_t> push(PasswordJob&& job, bool is_full);
  // Takes the next job; returns false if there is none.
  [[nodiscard]] bool pop(PasswordJob& into);
  [[nodiscard]] bool empty() const { return lanes_[0].jobs.empty() && lanes_[1].jobs.empty(); }

 private:
  using Place = std::pair<uint64_t, uint64_t>;  // the round, and the order of arrival within it

  struct Lane {
    std::map<Place, PasswordJob> jobs;
    std::map<std::string, uint64_t> last_rounds;  // the last round in which an address or user has a job
    uint64_t round = 0;                           // of the job that was started last

    // The round of a new job.
    uint64_t round_for(const PasswordJob& job);
  };

  std::array<Lane, 2> lanes_;  // of known clients, and of strangers
  size_t next_lane_ = 0;
  uint64_t next_ = 0;
};

}  // namespace patronus::auth
