// Limits each application's share of a node's pending writes, and queues the writes that don't fit. They wait
// here rather than at the leader, since a write can be safely abandoned only while it has not left its node.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "core/base/work.h"
#include "core/node/requests/request.h"
#include "io/base/shares.h"
#include "io/node/gateway/work_limits.h"

namespace patronus {

class WriteQueue {
 public:
  // The part of an application's share that one write needs. `account` names the application.
  struct Claim {
    std::string account;
    size_t bytes = 0;
    Work work = 0;
    size_t taken = 0;  // bytes reserved from the share; 0 until the claim is granted
  };
  struct Waiting {
    Claim claim;
    ClientWrite write;
    Instant until;
    size_t reserved_bytes = 0;  // bytes reserved in the queue while the write waits
  };

  // `bytes_max` is for all pending writes.
  WriteQueue(size_t bytes_max, const WorkLimits& work_limits);

  // Reserves the claim. False if the share is used up, or if earlier writes of the account are queued.
  [[nodiscard]] bool grant(Claim& claim, Instant now) {
    return !waiting_.contains(claim.account) && take(claim, now);
  }
  void give_back(Claim& claim);
  // Queues a write. False if the queue is full.
  [[nodiscard]] bool add(Waiting&& waiting);
  // Removes the next write whose claim can be granted, or that has timed out. In the second case its
  // `claim.taken` is 0.
  [[nodiscard]] std::optional<Waiting> take_next(Instant now);
  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  [[nodiscard]] Instant deadline() const;
  // The size of all writes that are queued or in flight.
  [[nodiscard]] size_t bytes() const { return pending_.taken() + queued_.taken(); }
  // Sets the memory budget of all clients, of which the queue may use a part.
  void set_memory_max(size_t bytes);

 private:
  [[nodiscard]] bool take(Claim& claim, Instant now);

  const WorkLimits& work_limits_;
  const size_t waiting_bytes_max_;
  const size_t applications_bytes_max_;  // the rest is for logins, renewals and administration
  Instant served_at_;                    // of the last take_next() that found nothing
  WriteShares pending_;
  WriteShares queued_;
  // By account. Entries that become 0 or empty are erased, except that the only entry of work_ is kept for
  // reuse.
  std::map<std::string, Work> work_;
  std::map<std::string, std::deque<Waiting>> waiting_;
};

}  // namespace patronus
