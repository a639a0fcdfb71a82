// The way of writes into a leader's log. What is in the log delays everybody, so the leader bounds the work
// that it has appended and not applied. Further writes wait here, and applications get equal parts of the
// work (self-clocked fair queueing: Golestani, 1994).
//
// While several applications write, each may only have about as much under way as a node can do during one
// commit. That costs a busy application some throughput, but the others would wait behind more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "core/node/effect.h"
#include "core/node/requests/charge.h"
#include "core/raft/raft.h"

namespace patronus {

class Intake {
 public:
  explicit Intake(Raft& raft) : raft_(raft) {}

  // As Raft::propose(), but a write that is accepted may be appended later. It never is if the leadership
  // ends or the log fills before; its node then sends it again or gives up.
  [[nodiscard]] Proposed propose(Now now, const Blob& command, Charge charge, Effects& out);
  // The entry has really taken so much. What exceeds its charge is charged too. Nothing is refunded, or cheap
  // writes with high charges could keep a large one out for long.
  void applied(Instant now, Index index, Work work);
  // Appends the writes for which there is room.
  void step(Now now, Effects& out);
  // True if a write with the same origin waits.
  [[nodiscard]] bool has(const Blob& command) const;
  // Writes that wait are numbered. This is the latest number.
  [[nodiscard]] uint64_t last_number() const { return last_number_; }
  [[nodiscard]] bool has_waiting(uint64_t application, uint64_t number_max) const;

 private:
  struct Waiting {
    Blob command;
    Work work = 0;
    uint64_t number = 0;
  };
  struct Queue {
    std::deque<Waiting> writes;  // never empty
    size_t bytes = 0;
    Work served = 0;  // the clock when it began, and the application's work since
    [[nodiscard]] Work next_ends() const { return served + writes.front().work; }
  };
  struct Admitted {
    Index index;
    Charge charge;
    Instant at;
    Work part = 0;  // in under_way_
  };

  void follow_term();
  [[nodiscard]] bool has_its_part(Instant now, uint64_t application) const;
  [[nodiscard]] Proposed append(Now now, const Blob& command, Charge charge, Effects& out);

  Raft& raft_;
  Term term_;
  std::map<uint64_t, Queue> queues_;                    // by application
  Work clock_ = 0;                                      // the most that any queue was served
  std::set<std::pair<Incarnation, uint64_t>> origins_;  // of all that wait
  uint64_t last_number_ = 0;
  std::deque<Admitted> admitted_;
  Work admitted_work_ = 0;
  std::map<uint64_t, Work> under_way_;  // by application, while the log is shared
  uint64_t last_application_ = 0;
  Instant shared_until_;
  Duration fastest_commit_{};  // of the last period
  Duration fastest_since_{};
  Instant period_ends_;
};

}  // namespace patronus
