// When this node's log entries were appended, became durable and were committed. From that follows how long a
// write has waited for the disk, and how long for other nodes.
#pragma once

#include <algorithm>
#include <deque>
#include <utility>

#include "core/base/time.h"
#include "core/raft/raft.h"
#include "core/state/result.h"

namespace patronus {

class EntryTimes {
 public:
  // Call it before entries are applied, and after others were appended.
  void follow(const Raft& raft, Index applied, Instant now) {
    appended_.note(raft.log().last_index(), applied, now);
    durable_.note(raft.log().durable(), applied, now);
    committed_.note(raft.commit(), applied, now);
  }

  // For the entry that was just applied, whose write was sent at `sent_at`. `round_trip` is to the leader. If
  // the entry took longer than that to arrive, it was queued there, which is no delay of replication.
  [[nodiscard]] Delays delays_of(Index index, Instant sent_at, Duration round_trip) {
    const Instant appended = appended_.reached(index, sent_at);
    const Instant durable = durable_.reached(index, appended);
    return {.disk = durable - appended,
            .replication =
                std::min(appended - sent_at, round_trip) + (committed_.reached(index, durable) - durable)};
  }

 private:
  // When a position in the log has moved. Only moves to entries that are not applied yet are kept.
  class Progress {
   public:
    void note(Index position, Index applied, Instant now) {
      if (std::exchange(position_, position) == position) return;
      while (!moves_.empty() && moves_.back().first >= position) moves_.pop_back();
      forget_before(applied);
      moves_.emplace_back(position, now);
    }
    // Call it with ascending indexes.
    [[nodiscard]] Instant reached(Index index, Instant not_before) {
      forget_before(index);
      return moves_.empty() ? not_before : std::max(moves_.front().second, not_before);
    }

   private:
    void forget_before(Index index) {
      while (!moves_.empty() && moves_.front().first < index) moves_.pop_front();
    }

    Index position_;
    std::deque<std::pair<Index, Instant>> moves_;
  };

  Progress appended_;
  Progress durable_;
  Progress committed_;
};

}  // namespace patronus
