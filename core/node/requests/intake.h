// The way of writes into a leader's log. What is in the log delays everybody, so the leader bounds the work
// that it has appended and not applied. Further writes wait here, and applications get equal parts of the
// work (self-clocked fair queueing: Golestani, 1994).
//
// While several applications write, each may only have about as much under way as a node can do during one
// commit. That costs a busy application some throughput, but the others would wait behind more.
//
// Applications that have caused much of a large checkpoint backlog wait here too.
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
  Intake(Raft& raft, const LogReserve& reserve) : raft_(raft), for_remedies_(reserve.margin / 2) {}

  // As Raft::propose(), but a write that is accepted may be appended later. It never is if the leadership
  // ends or the log fills before; its node then sends it again or gives up.
  [[nodiscard]] Proposed propose(Now now, const Blob& command, Charge charge, Effects& out);
  // The entry has really taken so much. What exceeds its charge is charged too. Nothing is refunded, or cheap
  // writes with high charges could keep a large one out for long.
  void applied(Instant now, Index index, Work work);
  // The checkpoint backlog has grown by so much. That is a debt of the last applied entry's application.
  void add_debt(size_t bytes);
  // A checkpoint is complete. Debts last until the second one, which has certainly paid them.
  void age_debts();
  // Applications with a larger debt wait.
  void hold_debtors(size_t debt_max) { debt_max_ = debt_max; }
  // Writes that may take more than a turn wait.
  void hold_large_writes(bool on) { holds_large_ = on; }
  // An application's further writes are refused once it has as much waiting as is left of this.
  void set_waiting_max(size_t bytes) { waiting_max_ = bytes; }
  [[nodiscard]] size_t waiting_bytes() const;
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
  struct Debt {
    size_t earlier = 0;
    size_t recent = 0;  // since the last checkpoint was complete
  };

  void follow_term();
  [[nodiscard]] bool must_wait(Instant now, const Charge& write) const;
  // As Raft::propose(), with a part of a full disk's margin for remedies.
  [[nodiscard]] Proposed add_entry(Now now, const Blob& command, bool is_of_reserve, Effects& out);
  [[nodiscard]] bool has_its_part(Instant now, uint64_t application) const;
  [[nodiscard]] Proposed append(Now now, const Blob& command, Charge charge, Effects& out);

  Raft& raft_;
  const size_t for_remedies_;
  size_t remedy_bytes_ = 0;  // since the log has become full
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
  uint64_t last_applied_ = 0;  // the application of the last applied entry; 0: none
  std::map<uint64_t, Debt> debts_;
  size_t debt_max_ = SIZE_MAX;
  bool holds_large_ = false;
  size_t waiting_max_ = SIZE_MAX;
};

}  // namespace patronus
