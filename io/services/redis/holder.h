// Reports this node's subscriptions and blocked clients to the cluster (core/state/redis/holdings.h). The
// cluster stores them under a holder: a random id that works like a lease, and that this class renews while
// any client subscribes or waits. A note is a queued update of one channel's subscriber count.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "core/state/redis/redis_ops.h"
#include "io/node/gateway/gateway.h"

namespace patronus::redis {

class Holder final : private Gateway::Codec {
 public:
  explicit Holder(Gateway& gateway) : gateway_(gateway) {}

  // The holder's id. If there is no holder, it creates one, with a write that precedes all writes that the
  // caller submits afterwards.
  uint64_t id(Now now);
  // Queues a channel's new subscriber count, and returns the note's sequence number, which starts at 1.
  // confirmed() and refused() return the highest number that the cluster has answered, or refused.
  uint64_t note(Subscription subscription, Now now);
  [[nodiscard]] uint64_t confirmed() const { return confirmed_; }
  [[nodiscard]] uint64_t refused() const { return refused_; }  // for lack of quota
  // Reports that the client no longer waits. Elements that were popped for it are put back unless
  // `is_delivered`.
  void end_wait(const Waiter& waiter, bool is_delivered) { ends_.emplace_back(waiter, is_delivered); }

  // Call it when the cluster reports that the holder with this id has expired.
  void lose(uint64_t id);
  // Returns true once after lose(), or after the cluster was unreachable for too long. All subscriptions and
  // waits of this node are then lost.
  [[nodiscard]] bool take_loss(Now now);
  void flush(Now now, const std::function<bool()>& is_needed);
  [[nodiscard]] Instant deadline() const;
  // True if no write is in flight, and either nothing is queued or writes are failing.
  [[nodiscard]] bool is_quiet() const {
    return sent_.empty() && (is_failing_ || (notes_.empty() && ends_.empty()));
  }

 private:
  void submit(RedisHolderOp&& op, Now now);
  void send_notes(Now now);
  void send_ends(Now now);
  void answered(RequestId ticket, const Answer& answer, Now now) override;

  Gateway& gateway_;
  uint64_t id_ = 0;  // 0: there is none
  bool has_begun_ = false;
  bool is_lost_ = false;
  bool is_failing_ = false;         // the last write has failed
  Instant renewed_;                 // when the holder was created or last renewed
  Instant not_before_;              // earliest time of the next write, after a failure
  std::deque<Subscription> notes_;  // that aren't confirmed
  uint64_t confirmed_ = 0;
  uint64_t refused_ = 0;
  std::vector<std::pair<Waiter, bool>> ends_;
  std::map<uint64_t, RedisHolderOp> sent_;  // by ticket
  uint64_t last_ticket_ = 0;
  // The write with notes or a renewal that is in flight; only one is, to keep their order.
  uint64_t notes_ticket_ = 0;
};

}  // namespace patronus::redis
