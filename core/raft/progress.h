// How far a member's log is known to match the leader's, and how much the leader may send before the member
// answers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>

#include "core/base/buggify.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/time.h"
#include "core/base/types.h"

namespace patronus {

// - kProbe: it is unknown where the logs match, or something may be lost. One append at a time.
// - kReplicate: appends are sent without waiting for responses, within a window.
// - kSnapshot: the member needs compacted entries, so appends can't help. The leader only checks now and then
//   whether that is still so.
enum class ProgressState : uint8_t { kProbe, kReplicate, kSnapshot };

class Progress {
 public:
  Progress(Index next, Instant now) : next_(next), waiting_since_(now) {}

  Index match() const { return match_; }
  Index next() const { return next_; }
  ProgressState state() const { return state_; }
  Index commit_sent() const { return commit_sent_; }

  // True if one more append with entries may be sent.
  bool window_open() const {
    if (state_ == ProgressState::kSnapshot) return false;
    if (state_ == ProgressState::kProbe) return !probe_sent_;
    return in_flight_.size() < (is_far_ ? limits::kInflightMessagesFarMax : limits::kInflightMessagesMax) &&
           in_flight_bytes_ < CEILING(kInflightBytes, limits::kInflightBytesMax);
  }
  // True if new entries should wait for the response to the append in flight, as in Nagle's algorithm (RFC
  // 896). A member that is near would hardly have them sooner, but would sync its disk more often. Entries
  // don't wait if there are as many as an append carries, or if several appends are in flight: the member is
  // catching up then. `last`: the end of the leader's log.
  bool gathers(Index last) const {
    return is_near_ && in_flight_.size() == 1 &&
           last.next().value < next_.value + limits::kAppendEntriesSentMax;
  }
  bool waits() const { return state_ == ProgressState::kReplicate ? !in_flight_.empty() : probe_sent_; }
  // True if the member must be told this commit index by a message of its own. While appends are in flight,
  // it learns it after their acknowledgement, unless it is far: its clients would wait a round trip longer.
  bool lacks_commit(Index commit) const {
    return state_ == ProgressState::kReplicate && (in_flight_.empty() || is_far_) && commit_sent_ < commit;
  }
  // True if a response is overdue. What was sent may be lost, or it waits in a slow link.
  bool overdue(Instant now, Duration after) const { return waits() && now - waiting_since_ >= after; }
  // A response is overdue, and this round of heartbeats is sent next. Links keep their order, so if the
  // member answers these heartbeats first, then what was sent before them is lost.
  void doubt(Round next) {
    if (!doubted_in_) doubted_in_ = next;
  }
  bool is_lost(Round answered) const { return doubted_in_ && answered >= doubted_in_; }

  void sent(Instant now, Index last, size_t bytes, Index commit) {
    if (!waits()) waiting_since_ = now;
    if (state_ == ProgressState::kSnapshot) return;
    commit_sent_ = std::max(commit_sent_, commit);
    if (state_ == ProgressState::kProbe) {
      probe_sent_ = true;
      probe_last_ = last;
      return;
    }
    if (last < next_) return;  // no entries: nothing is in flight
    in_flight_.push_back({last, bytes, now});
    in_flight_bytes_ += bytes;
    next_ = last.next();
  }

  // The member has everything up to `match` on disk. Returns false if that was known already. If a probe's
  // entries are answered without progress, the member has no space for them. The probe then stays open, and
  // they are sent again once it is overdue. Otherwise both nodes would repeat this as fast as the network
  // allows.
  bool acknowledged(Instant now, Index match) {
    if (distrusted_) return false;
    const bool news = match > match_;
    match_ = std::max(match_, match);
    next_ = std::max(next_, match_.next());
    while (!in_flight_.empty() && in_flight_.front().last <= match_) {
      note_round_trip(now, now - in_flight_.front().sent_at);
      in_flight_bytes_ -= in_flight_.front().bytes;
      in_flight_.pop_front();
      waiting_since_ = now;
      doubted_in_ = Round{};
    }
    if (state_ == ProgressState::kSnapshot && match_.next() < next_) return news;
    const bool took_none = state_ == ProgressState::kProbe && !news && probe_sent_ && match < probe_last_;
    if (took_none && !MUTANT(kOfferAtOnce)) return false;
    if (state_ != ProgressState::kReplicate) {
      state_ = ProgressState::kReplicate;
      probe_sent_ = false;
      doubted_in_ = Round{};
      next_ = match_.next();
    }
    return news;
  }

  // The logs don't match at `tried_prev`; they may match at `try_next` - 1. A late refusal changes nothing.
  // If they don't match at `base` either, where the leader's log begins, the member needs a snapshot.
  void refused(Index tried_prev, Index try_next, Index base) {
    const bool late = tried_prev <= match_ || state_ == ProgressState::kSnapshot ||
                      (state_ == ProgressState::kProbe && tried_prev != next_.prev());
    if (late) return;
    become_probe(std::max({match_.next(), try_next, base.next()}));
    if (base && tried_prev <= base) state_ = ProgressState::kSnapshot;
  }
  // The leader's log was compacted and begins after `base` now.
  void keep_above(Index base) {
    if (next_ > base) return;
    const ProgressState before = state_;
    become_probe(base.next());
    if (before == ProgressState::kSnapshot) state_ = before;
  }

  // What was sent may be lost. Resume from match + 1.
  void restart() { become_probe(match_.next()); }
  // Ignores acknowledgements from now on.
  void distrust() { distrusted_ = true; }

 private:
  struct InFlight {
    Index last;
    size_t bytes;
    Instant sent_at;
  };

  // Under load most responses wait for a processor or the disk, so the quickest recent one counts.
  void note_round_trip(Instant now, Duration took) {
    if (took <= limits::kNearRoundTrip || BUGGIFY(kNearMember)) near_until_ = now + limits::kNearMemory;
    is_near_ = now < near_until_;
    if (took < limits::kFarRoundTrip) far_from_ = now + limits::kNearMemory;
    is_far_ = !is_near_ && now >= far_from_;
  }

  void become_probe(Index next) {
    state_ = ProgressState::kProbe;
    next_ = next;
    probe_sent_ = false;
    doubted_in_ = Round{};
    in_flight_.clear();
    in_flight_bytes_ = 0;
    commit_sent_ = Index{};
  }

  ProgressState state_ = ProgressState::kProbe;
  Index match_;
  Index next_;
  bool probe_sent_ = false;
  Index probe_last_;  // the last entry in the probe
  std::deque<InFlight> in_flight_;
  size_t in_flight_bytes_ = 0;
  Index commit_sent_;
  Instant waiting_since_;
  Instant near_until_;
  Instant far_from_;
  bool is_near_ = false;  // at its last response
  bool is_far_ = false;   // likewise
  Round doubted_in_;      // 0: no response is overdue
  bool distrusted_ = false;
};

}  // namespace patronus
