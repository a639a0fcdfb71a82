// Tells the cluster what this node holds for its clients (core/state/redis/holdings.h), and keeps that alive
// while any client subscribes or waits.
#pragma once

#include <cstddef>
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

  // It begins if it hasn't, with a write that precedes all that the caller submits afterwards.
  uint64_t id(Now now);
  // Queues a new number of subscribers. They are counted from 1, like these two.
  uint64_t note(Subscription subscription, Now now);
  [[nodiscard]] uint64_t confirmed() const { return confirmed_; }
  [[nodiscard]] uint64_t refused() const { return refused_; }  // for lack of quota
  // The client waits no more. What was popped for it returns unless it was delivered.
  void end_wait(const Waiter& waiter, bool is_delivered) { ends_.emplace_back(waiter, is_delivered); }

  // The cluster has ended the holder with this id.
  void lose(uint64_t id);
  // True once after that, and when the cluster hasn't been reached for long. All that was held is lost.
  [[nodiscard]] bool take_loss(Now now);
  void flush(Now now, const std::function<bool()>& is_needed);
  [[nodiscard]] Instant deadline() const;
  // True if there is nothing left to tell, or nobody to tell it to.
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
  bool is_failing_ = false;         // the last write did
  Instant renewed_;                 // or begun
  Instant not_before_;              // after a failure
  std::deque<Subscription> notes_;  // that aren't confirmed
  uint64_t confirmed_ = 0;
  uint64_t refused_ = 0;
  std::vector<std::pair<Waiter, bool>> ends_;
  std::map<uint64_t, RedisHolderOp> sent_;  // by ticket
  uint64_t last_ticket_ = 0;
  uint64_t notes_ticket_ = 0;  // of the write with notes or a renewal; one at a time keeps their order
};

}  // namespace patronus::redis
