// Read index (thesis, section 6.4): the leader notes its commit index and confirms with a round of heartbeats
// that it still leads. The read may be served once that index is applied. All waiting reads share a round.
// Several rounds may be under way (read_window.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/base/types.h"
#include "core/raft/read_window.h"

namespace patronus {

// Identifies a read of this node or of a follower.
struct ReadTicket {
  NodeId peer;  // empty for this node
  uint64_t ticket = 0;
};
struct ReadReady {
  ReadTicket ticket;
  Index index;
};

// What became of reads, until the user of consensus takes it.
struct FinishedReads {
  std::vector<ReadReady> ready;
  std::vector<ReadTicket> failed;
};

class ReadRounds {
 public:
  void wait(ReadTicket ticket) { waiting_.push_back(std::move(ticket)); }
  bool anyone_waits() const { return !waiting_.empty(); }
  // Rounds with reads that no majority has confirmed yet.
  size_t under_way() const { return window_.size(); }
  size_t size() const { return waiting_.size() + confirming_.size(); }
  // The last round that has begun.
  Round round() const { return round_; }
  // From then on, a round may begin for the reads that wait; never if none does.
  Instant next_start() const { return anyone_waits() ? window_.opens_at() : Instant::never(); }
  // The same if only time has to pass for that. Without a round under way, an event starts the next one.
  Instant deadline() const { return under_way() > 0 ? next_start() : Instant::never(); }

  // Begins a round without reads.
  void next_round() { round_ = round_.next(); }
  // Begins a round for all waiting reads, at this commit index.
  void start(Instant now, Index commit) {
    next_round();
    if (anyone_waits()) window_.begin(now, round_.value);
    take_waiting(round_, commit);
  }
  // Lets the waiting reads share the last round that is under way. Only for a mutant: a new leader may have
  // committed something since that round began.
  void join_round() { take_waiting(confirming_.back().round, confirming_.back().read.index); }
  // A majority has answered this round or a later one. Adds the reads that this confirms to `ready`.
  void finish(Instant now, Round confirmed, std::vector<ReadReady>& ready) {
    window_.answered(now, confirmed.value);
    for (; !confirming_.empty() && confirming_.front().round <= confirmed; confirming_.pop_front())
      ready.push_back(std::move(confirming_.front().read));
  }
  // True if finish() would find reads.
  bool is_confirmed_by(Round answered) const {
    return !confirming_.empty() && confirming_.front().round <= answered;
  }
  // Leadership ended. Adds the tickets of all reads to `failed`.
  void fail(std::vector<ReadTicket>& failed) {
    for (Confirming& one : confirming_) failed.push_back(std::move(one.read.ticket));
    failed.insert(failed.end(), waiting_.begin(), waiting_.end());
    confirming_.clear();
    waiting_.clear();
    window_.clear();
  }

 private:
  struct Confirming {
    Round round;  // the first that began after the read
    ReadReady read;
  };

  void take_waiting(Round round, Index index) {
    for (ReadTicket& ticket : waiting_) confirming_.push_back({round, {std::move(ticket), index}});
    waiting_.clear();
  }

  Round round_;
  ReadWindow window_;
  std::deque<Confirming> confirming_;  // in the order of their rounds
  std::vector<ReadTicket> waiting_;
};

}  // namespace patronus
