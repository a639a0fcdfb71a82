// Each application's share of a node's pending writes, and the writes that wait for room in it. They wait
// here rather than at the leader, since only a write that has not left its node can be given up with
// certainty.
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
  // What a write takes of a share.
  struct Claim {
    std::string account;
    size_t bytes = 0;
    Work work = 0;
    size_t taken = 0;  // of the bytes for pending writes; 0: the claim isn't granted
  };
  struct Waiting {
    Claim claim;
    ClientWrite write;
    Instant until;
    size_t room = 0;  // that it takes while it waits
  };

  // `bytes_max` is for all pending writes.
  WriteQueue(size_t bytes_max, const WorkLimits& work_limits);

  // False if the share has no room, or other writes wait for it.
  [[nodiscard]] bool grant(Claim& claim, Instant now) {
    return !waiting_.contains(claim.account) && take(claim, now);
  }
  void give_back(Claim& claim);
  // False if too much waits already.
  [[nodiscard]] bool add(Waiting&& waiting);
  // The next write whose claim is granted, or whose time is over.
  [[nodiscard]] std::optional<Waiting> take_next(Instant now);
  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  [[nodiscard]] Instant deadline() const;
  // Of the writes that wait, and of those that are under way.
  [[nodiscard]] size_t bytes() const { return pending_.taken() + waiting_room_.taken(); }
  // All clients may have so much memory.
  void set_memory_max(size_t bytes);

 private:
  [[nodiscard]] bool take(Claim& claim, Instant now);

  const WorkLimits& work_limits_;
  const size_t waiting_bytes_max_;
  const size_t applications_bytes_max_;  // the rest is for logins, renewals and administration
  Instant served_at_;                    // of the last take_next() that found nothing
  WriteShares pending_;
  WriteShares waiting_room_;
  // By account. None is 0 or empty, except that a lone account's work stays for its next write.
  std::map<std::string, Work> work_;
  std::map<std::string, std::deque<Waiting>> waiting_;
};

}  // namespace patronus
