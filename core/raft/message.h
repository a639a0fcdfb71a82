// Messages of consensus. Each one carries the sender's term and cluster. The link that it comes over tells
// who sent it.
#pragma once

#include <type_traits>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/raft/entry.h"
#include "core/raft/leader_record.h"
#include "core/raft/log_space.h"

namespace patronus {

// Asks whether the receiver would vote for the sender in next_term. Changes nothing at the receiver (thesis,
// section 9.6).
struct PreVoteRequest {
  static constexpr uint8_t kTag = 0;
  Term next_term;
  Index last_index;
  Term last_term;

  void serialize(auto& ar) {
    ar(next_term);
    ar(last_index);
    ar(last_term);
  }
};
struct PreVoteResponse {
  static constexpr uint8_t kTag = 1;
  Term next_term;  // of the request
  bool granted = false;

  void serialize(auto& ar) {
    ar(next_term);
    ar(granted);
  }
};
// RequestVote (Raft paper, figure 2), for the term of the message.
struct VoteRequest {
  static constexpr uint8_t kTag = 2;
  Index last_index;
  Term last_term;
  bool transfer = false;  // the leader asked for this election, so voters don't protect it

  void serialize(auto& ar) {
    ar(last_index);
    ar(last_term);
    ar(transfer);
  }
};
struct VoteResponse {
  static constexpr uint8_t kTag = 3;
  bool granted = false;
  WallTime wall;  // the voter's clock: a new leader needs a majority's clocks at once

  void serialize(auto& ar) {
    ar(granted);
    ar(wall.unix_ms);
  }
};
// AppendEntries (figure 2). Without entries, it reports the commit index or probes.
struct AppendRequest {
  static constexpr uint8_t kTag = 4;
  Index prev_index;
  Term prev_term;
  Index commit;
  std::vector<Entry> entries;
  // False if it only reports the commit index: the leader has an acknowledgement of all entries already. A
  // refusal is sent all the same.
  bool wants_ack = true;

  void serialize(auto& ar) {
    ar(prev_index);
    ar(prev_term);
    ar(commit);
    ar(wants_ack);
    ar(entries, limits::kAppendEntriesMax, Entry::kHeaderBytes);
    ar.check(is_possible());
  }
  // The entries follow prev_index without a gap, their terms don't fall, and their size is within the limit.
  bool is_possible() const;
};
struct AppendResponse {
  static constexpr uint8_t kTag = 5;
  bool success = false;
  Index match;       // on success: the follower has everything up to here on disk
  Index prev_index;  // of the request
  // On refusal: the last index, at most prev_index, at which the follower's term isn't above prev_term.
  Index hint_index;
  Term hint_term;

  void serialize(auto& ar) {
    ar(success);
    ar(match);
    ar(prev_index);
    ar(hint_index);
    ar(hint_term);
  }
};
// Sent at the heartbeat interval, and whenever reads wait for a round (thesis, section 6.4).
struct Heartbeat {
  static constexpr uint8_t kTag = 6;
  Round round;
  Index commit;  // at most what the receiver is known to have
  Index leader_commit;
  Stamp stamp;  // what an entry proposed now would carry
  // A reading of the receiver's monotonic clock. Since then, a majority has confirmed that the sender leads.
  // A node that has applied fresh_commit knows everything that was committed before the reading. 0 if there
  // is none yet (freshness.h).
  Instant fresh_as_of;
  Index fresh_commit;
  Blob report;  // see HeartbeatReports

  void serialize(auto& ar) {
    ar(round);
    ar(commit);
    ar(leader_commit);
    ar(stamp);
    ar(fresh_as_of.ns);
    ar.check(fresh_as_of.ns >= 0);
    ar(fresh_commit);
    ar.rest(report);
  }
};
struct HeartbeatResponse {
  static constexpr uint8_t kTag = 7;
  Round round;
  Index applied;
  WallTime wall;
  Instant clock;          // the sender's monotonic clock; the leader returns it
  bool draining = false;  // the sender must not become leader
  Index durable;          // the sender's log is on disk up to here
  LogSpace room = LogSpace::kUnknown;
  Blob report;  // see HeartbeatReports

  void serialize(auto& ar) {
    ar(round);
    ar(applied);
    ar(wall.unix_ms);
    ar(clock.ns);
    ar(draining);
    ar(durable);
    ar(room, LogSpace::kPlenty);
    ar.rest(report);
  }
};
// The leader transfers leadership (thesis, section 3.10): the receiver has the whole log and must start an
// election now.
struct TimeoutNow {
  static constexpr uint8_t kTag = 8;
  LeaderCause cause = LeaderCause::kTransfer;

  void serialize(auto& ar) { ar(cause, LeaderCause::kForced); }
};
using RaftBody = std::variant<PreVoteRequest, PreVoteResponse, VoteRequest, VoteResponse, AppendRequest,
                              AppendResponse, Heartbeat, HeartbeatResponse, TimeoutNow>;

struct RaftMessage {
  ClusterId cluster_id;
  Term term;
  RaftBody body;
};

// True for messages that a candidate or a leader sends on its own initiative. The others are responses.
template <typename Body>
inline constexpr bool kIsRequest = std::is_same_v<Body, PreVoteRequest> ||
                                   std::is_same_v<Body, VoteRequest> || std::is_same_v<Body, AppendRequest> ||
                                   std::is_same_v<Body, Heartbeat> || std::is_same_v<Body, TimeoutNow>;
template <typename... Bodies>
[[nodiscard]] bool is_request(const std::variant<Bodies...>& body) {
  return std::visit([](const auto& one) { return kIsRequest<std::decay_t<decltype(one)>>; }, body);
}

}  // namespace patronus
