// Admission control for a leader's log. Every entry in the log delays all later entries, so the leader bounds
// the work that it has appended but not applied. Further writes are queued here, and applications get equal
// shares of the work (self-clocked fair queueing: Golestani, 1994).
//
// While several applications write, the log is "shared": each may have only about as much work in flight as a
// node can do during one commit. That costs a busy application some throughput, but keeps the others' latency
// low.
//
// An application's debt is the bytes that it has added to the checkpoint backlog. Applications with a large
// debt are queued too.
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

// Identifies a write by the incarnation of its node and its sequence number.
using WriteName = std::pair<Incarnation, uint64_t>;
[[nodiscard]] WriteName name_of_write(const Blob& command);

class Intake {
 public:
  Intake(Raft& raft, const LogReserve& reserve) : raft_(raft), remedy_bytes_max_(reserve.margin / 2) {}

  // Like Raft::propose(), but an accepted write may be queued and appended later. It is dropped if leadership
  // ends or the log fills first; the node that sent it then retries or gives up.
  [[nodiscard]] Proposed propose(Now now, const Blob& command, Charge charge, Effects& out);
  // Call this with the real work of each applied entry. Work beyond the estimate is charged too. Nothing is
  // refunded, or cheap writes with high estimates could starve a large write.
  void applied(Instant now, Index index, Work work);
  // Adds growth of the checkpoint backlog to the debt of the last applied entry's application.
  void add_debt(size_t bytes);
  // Call this when a checkpoint is complete. A debt is dropped after the second checkpoint, which certainly
  // contains those changes.
  void age_debts();
  // Writes of applications whose debt exceeds `debt_max` stay queued.
  void hold_debtors(size_t debt_max) { debt_max_ = debt_max; }
  // While this is on, writes that may take longer than one turn of the event loop stay queued.
  void hold_large_writes(bool on) { holds_large_ = on; }
  // Sets the limit for all queues together. An application's writes are refused once its queue is as large as
  // the unused part of this limit.
  void set_waiting_max(size_t bytes) { waiting_max_ = bytes; }
  [[nodiscard]] size_t waiting_bytes() const;
  // Appends the queued writes that fit.
  void step(Now now, Effects& out);
  // True if a write with the same origin is queued.
  [[nodiscard]] bool has(const Blob& command) const;
  // Queued writes are numbered in order of arrival. Returns the latest number.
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
    Work served = 0;  // `clock_` when the queue was created, plus the work that it has appended since
    [[nodiscard]] Work next_ends() const { return served + writes.front().work; }
  };
  struct Admitted {
    Index index;
    Charge charge;
    Instant at;
    Work part = 0;  // what it has added to `in_flight_`
  };
  struct Debt {
    size_t earlier = 0;
    size_t recent = 0;  // since the last checkpoint was complete
  };

  void follow_term();
  [[nodiscard]] bool must_wait(Instant now, const Charge& write) const;
  // Like Raft::propose(), but when the disk is full, remedies (see is_remedy()) may use a part of the log's
  // margin.
  [[nodiscard]] Proposed add_entry(Now now, const Blob& command, bool is_of_reserve, Effects& out);
  [[nodiscard]] bool has_used_share(Instant now, uint64_t application) const;
  [[nodiscard]] Proposed append(Now now, const Blob& command, Charge charge, Effects& out);

  Raft& raft_;
  const size_t remedy_bytes_max_;
  size_t remedy_bytes_ = 0;  // appended by remedies since the log became full
  Term term_;
  std::map<uint64_t, Queue> queues_;  // by application
  Work clock_ = 0;                    // virtual time: the highest Queue::served
  std::set<WriteName> origins_;       // of all queued writes
  uint64_t last_number_ = 0;
  std::deque<Admitted> admitted_;
  Work admitted_work_ = 0;
  std::map<uint64_t, Work> in_flight_;  // by application, while the log is shared
  uint64_t last_application_ = 0;
  Instant shared_until_;
  Duration fastest_commit_{};  // the shortest commit latency of the last period
  Duration fastest_since_{};
  Instant period_ends_;
  uint64_t last_applied_ = 0;  // the application of the last applied entry; 0: none
  std::map<uint64_t, Debt> debts_;
  size_t debt_max_ = SIZE_MAX;
  bool holds_large_ = false;
  size_t waiting_max_ = SIZE_MAX;
};

}  // namespace patronus
