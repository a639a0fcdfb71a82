// Consensus as in "In Search of an Understandable Consensus Algorithm (extended version)" (the paper) and
// Ongaro's dissertation (the thesis). This class holds the state. Each concern has its own file:
// election.cpp, replication.cpp, reads.cpp, transfer.cpp, reconfigure.cpp, observers.cpp, bootstrap.cpp.
// invariants.cpp checks the state after every step.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/raft/base.h"
#include "core/raft/election_timer.h"
#include "core/raft/freshness.h"
#include "core/raft/leader_clock.h"
#include "core/raft/log.h"
#include "core/raft/log_space.h"
#include "core/raft/message.h"
#include "core/raft/options.h"
#include "core/raft/output.h"
#include "core/raft/peer.h"
#include "core/raft/reads.h"
#include "core/raft/timeouts.h"
#include "core/raft/transfer_failure.h"

namespace patronus {

struct Follower {
  NodeId leader;  // empty if unknown in this term
};
struct Candidate {
  bool pre_vote = true;
  uint32_t attempt = 0;  // consecutive elections without a leader; widens the next timeout
  LeaderCause cause = LeaderCause::kStart;
  std::set<NodeId> granted;
  std::map<NodeId, int64_t> wall_offsets_ms;  // clocks of the nodes in `granted`, see wall_clocks.h
};
// A leadership transfer in progress. Nothing is proposed meanwhile.
struct Transfer {
  NodeId target;
  LeaderCause cause = LeaderCause::kTransfer;
  Instant deadline;               // then the transfer is abandoned
  bool timeout_now_sent = false;  // the target has all entries
};
// A member that a configuration has removed. It receives the log until `until`, so that it learns that its
// removal is committed.
struct Departing {
  Incarnation incarnation;
  Instant until;
};
struct Leader {
  std::map<NodeId, Peer> peers;  // all other members, the departing ones, and the observers
  std::map<NodeId, Departing> departing;
  std::map<NodeId, Incarnation> observers;
  bool retires = false;  // this node was removed and has started to transfer leadership
  LeaderClock clock;
  Index first_index;  // of this term; earlier entries aren't committed by counting replicas (paper, 5.4.2)
  Instant next_tick;
  Instant since;
  size_t uncommitted_bytes = 0;
  ReadRounds reads;
  ClockEcho own_clock;
  std::optional<Transfer> transfer;
  bool needs_flush = false;
};
using Role = std::variant<Follower, Candidate, Leader>;

// kTransferring: send it to the next leader.
enum class Proposed : uint8_t { kAccepted, kNotLeader, kBusy, kFull, kTransferring };

// What this process knows from the leaders that it has followed, and from its own time as one.
struct KnownLeader {
  Contact contact;
  Index commit;         // the highest commit index that it has heard of
  Blob report;          // the last one, see HeartbeatReports
  Index report_commit;  // the leader's commit index when it sent the report
  Instant lost;         // when it last ended: its process, its leadership by a transfer, or this node's own
};

// The disk writes that this process has requested.
struct DiskWrites {
  size_t bytes_max = 0;  // a long append is written in pieces of this size
  PersistId last;
  PersistId hard;  // the last one of a hard state that messages wait for
};

struct RaftCounters {
  uint64_t heartbeats_sent = 0;
  uint64_t heartbeats_received = 0;
  uint64_t replications = 0;  // batches of entries that this node or its followers acknowledged
  uint64_t elections_started = 0;
};

class Raft {
 public:
  // `base` describes the last entry that the recovered state contains. `reports` must outlive this object.
  Raft(const RaftOptions& options, const Base& base, Now now, const HeartbeatReports& reports);

  // Increments the boot count on disk, and stores the user's record with it. Nothing is sent before that is
  // durable.
  void start(Blob record, RaftOutput& out);
  // Stores the user's record beside term and vote. Returns the write that makes it durable. `is_awaited`:
  // messages wait for that.
  PersistId store_record(Blob record, bool is_awaited, RaftOutput& out);
  // Runs the timers that are due.
  void tick(Now now, RaftOutput& out);
  Instant deadline() const;
  // With RaftOptions::waits_for_flush: sends the appends and begins the read round that have waited.
  void flush(Now now, RaftOutput& out);
  bool needs_flush() const;

  // Handles a peer's message. Drops messages of other clusters, and responses from data directories that
  // aren't members.
  void receive(Now now, const NodeId& from, Incarnation incarnation, RaftMessage&& message, RaftOutput& out);
  // A link to the peer came up. What was sent over the old one may be lost.
  void link_up(Now now, const NodeId& peer, Incarnation incarnation, RaftOutput& out);
  void persisted(Now now, PersistId id, RaftOutput& out);
  // The peer's process has ended: its streams closed, and its machine refuses new connections. This hint
  // saves waiting for the election timeout; safety depends on terms and votes alone. A new link to the peer
  // or a message from it cancels the hint (election.cpp). `on_purpose`: it shut down properly.
  void peer_gone(Now now, const NodeId& peer, bool on_purpose, RaftOutput& out);

  // Leader only: transfers leadership to `target`, or to the best candidate if it is empty (thesis, section
  // 3.10). Returns false if no such voter can take over. Nothing is proposed until the transfer is done or
  // abandoned.
  [[nodiscard]] bool transfer(Now now, const NodeId& target, LeaderCause cause, RaftOutput& out);
  bool is_transferring() const;
  // Leader only: why `target` can't take over, or why no voter can if it is empty; nullopt if transfer()
  // would start.
  [[nodiscard]] std::optional<TransferFailure> transfer_obstacle(Now now, const NodeId& target) const;
  // A draining node tells the leader at once and in every heartbeat response, so that it isn't made leader.
  // It starts an election only if no other node has taken over for three election timeouts.
  void set_draining(Now now, bool draining, RaftOutput& out);
  // While this node drains, it starts an election at once if it refuses a candidate only for a shorter log.
  // For a node that avoids leadership for long, which must not prolong an outage.
  void set_steps_in(bool on) { steps_in_ = on; }
  // The timeouts must be valid. Until the first call, the contact timeout is the election timeout.
  void set_timing(Now now, const Timeouts& timeouts);
  // How many bytes this node's log can still take if its disk is full; nullopt if it isn't full.
  void set_log_space(std::optional<size_t> left) { space_.set(left); }
  LogSpace room() const { return space_.level(); }
  bool is_draining() const { return draining_; }
  // Leader only: the voters that could take over at once, and since when this node leads.
  std::vector<NodeId> successors(Now now) const;
  Instant led_since() const;
  // Leader only: true if another voter could take over, now or later.
  bool has_successor() const;

  // `corrects_time`: if the cluster's wall time is more than kWallCorrectionMinMs ahead of a majority's
  // clocks, this entry sets it back to their time. No other entry does that. `frees_log`: this small entry
  // helps against a full disk, so it may use the margin of one.
  [[nodiscard]] Proposed propose(Now now, EntryKind kind, Blob payload, RaftOutput& out,
                                 bool corrects_time = false, bool frees_log = false);
  // Bootstraps a cluster: writes its first entry (bootstrap.cpp). With other members, this node must be
  // empty. Alone, it may have belonged to another cluster whose majority is permanently lost: it treats its
  // whole log as committed and continues it. Then call this right after start().
  void bootstrap(Now now, const Configuration& configuration, RaftOutput& out);

  // Appends this configuration in a new term without asking anybody, and starts an election. Call it only if
  // this node's log has everything that was committed, no node leads, and no other node can be elected
  // without this one.
  void force_configuration(Now now, const Configuration& next, RaftOutput& out);

  // Leader only: appends `next` as the new configuration; is_lawful_step() must allow it (reconfigure.cpp).
  // Returns false before an entry of this term is committed (Ongaro, raft-dev, 2015), while the latest
  // configuration isn't committed, and during a leadership transfer.
  [[nodiscard]] bool change_configuration(Now now, const Configuration& next, RaftOutput& out);
  bool may_change_configuration() const;
  // Leader only: nothing was heard from this member for a contact timeout, or its process has ended.
  bool is_silent(Now now, const NodeId& id, const Peer& peer) const {
    return gone_.contains(id) || now.mono - peer.contact.last() >= contact_timeout();
  }
  // True if this data directory was a member and a committed configuration has removed it.
  bool is_removed() const;
  // Leader only: true if the node was removed but still receives the log, so that its responses count.
  bool is_departing(const NodeId& id, Incarnation incarnation) const;

  // Leader only: sends the log to these nodes too, until leadership ends (observers.cpp). Ids of members are
  // left out.
  void set_observers(Now now, const std::map<NodeId, Incarnation>& wanted, RaftOutput& out);
  bool is_observer(const NodeId& id, Incarnation incarnation) const;
  bool has_observers() const;

  // Leader only. The ticket comes back through take_ready_reads() with an index: the read is linearizable
  // once the state has applied that index. If leadership ends first or too many reads wait, it comes back
  // through take_failed_reads().
  void request_read(Now now, ReadTicket ticket, RaftOutput& out);
  // True if this node leads, and not too many reads wait.
  bool has_room_for_read() const;
  std::vector<ReadReady> take_ready_reads() { return std::exchange(finished_reads_.ready, {}); }
  std::vector<ReadTicket> take_failed_reads() { return std::exchange(finished_reads_.failed, {}); }
  // Leader only: from now on, ignores what this data directory acknowledges, because its disk was rolled
  // back.
  void distrust(const NodeId& id, Incarnation incarnation);
  // Leader only: data directories whose disk lacks entries that they had acknowledged to this leader.
  std::vector<Incarnation> take_rolled_back() { return std::exchange(rolled_back_disks_, {}); }

  void set_applied(Index applied) {
    applied_ = applied;
    freshness_.applied(applied);
  }
  // As in Log.
  void compact_first() { log_.compact_first(); }
  void store_first(size_t stretch_bytes) { log_.store_first(stretch_bytes); }
  // Leader only: adds the entries that members need next and that have left memory. The user reads them back.
  void add_stored_needs(std::vector<Index>& needed) const;
  // Keeps entries that were read back, and sends them to the members that wait for them.
  void load(Now now, std::vector<Entry>&& entries, RaftOutput& out);
  void unload_except(std::span<const Index> needed) { log_.stored().unload_except(needed); }
  // While the user can't keep up with the log, this node acknowledges no entries. So the leader sends it no
  // more than a window, and commits without it if the others are a majority.
  void set_overloaded(bool is_overloaded, RaftOutput& out) {
    is_overloaded_ = is_overloaded;
    if (owes_ack_ && !is_overloaded) send_owed_ack(out);
  }
  // This node's cluster was abandoned. Until it hears a leader after all, it neither starts elections nor
  // grants votes.
  void abstain() { abstains_ = true; }
  // While this is on, the election timer starts no election.
  void hold_back(bool on) { holds_back_ = on; }
  // The disk write that must be durable before this node sends a message; at least `after`.
  PersistId gate(PersistId after = {}) const;

  Term term() const { return hard_.term; }
  // The last term in which this process led; 0 if it never did.
  Term last_led() const { return led_; }
  const HardState& hard_state() const { return hard_; }
  const Role& role() const { return role_; }
  bool is_leader() const { return std::holds_alternative<Leader>(role_); }
  // The leader of this term if it is known, else empty.
  const NodeId& leader() const;
  Index commit() const { return commit_; }
  Index applied() const { return applied_; }
  // The last index that may be applied: committed, and on disk here.
  Index applicable() const { return std::min(commit_, log_.durable()); }
  const Log& log() const { return log_; }
  const NodeId& self() const { return self_; }
  Incarnation incarnation() const { return incarnation_; }
  bool is_voter() const;
  // True if a candidate whose log ends like this may get this node's vote. A learner accepts every log:
  // nothing was ever committed by its acknowledgements, only by voters, and those do compare. A candidate
  // asks it only if it counts it as a voter already. If the learner has entries that no other node has, its
  // refusal could leave the cluster without a leader forever.
  bool is_new_enough(Term last_term, Index last_index) const;
  // True for a voter. Also true for a node that only its own log has removed, until it knows that this is
  // committed: it may be the only node that can commit it (thesis, section 4.2.2).
  bool may_campaign() const;
  bool is_member(const NodeId& id, Incarnation incarnation) const;
  const Timeouts& timeouts() const { return timer_.timeouts(); }
  Duration contact_timeout() const { return timeouts().contact; }
  Duration heartbeat_interval() const { return timeouts().heartbeat; }
  // When this node last heard a leader or led; at first, when it started.
  Instant last_leader_contact() const { return known_leader_.contact.last(); }
  bool had_leader_contact() const { return known_leader_.contact.ever(); }
  Index leader_commit() const { return known_leader_.commit; }
  // The last report of a leader that this node followed, and the leader's commit index then.
  const Blob& leader_report() const { return known_leader_.report; }
  Index leader_report_commit() const { return known_leader_.report_commit; }
  // Everything committed before as_of() is applied here (freshness.h).
  const Freshness& freshness() const { return freshness_; }
  // The time stamp that an entry proposed now would get. A follower calculates it from what the leader last
  // reported and the time since.
  Stamp cluster_stamp(Now now) const;
  // Its lease time alone, for which a leader needn't compare the voters' clocks.
  int64_t lease_ms(Now now) const;
  // Leader only: how far the cluster's wall time is ahead of a majority's clocks; 0 if no majority agrees.
  int64_t wall_ahead_ms(Now now) const;
  const RaftCounters& counters() const { return counters_; }

 private:
  friend class Invariants;

  // election.cpp
  void campaign(Now now, LeaderCause cause, RaftOutput& out);
  // `for_transfer`: the leader asked for this election (TimeoutNow).
  void start_vote(Now now, bool pre_vote, LeaderCause cause, uint32_t attempt, RaftOutput& out,
                  bool for_transfer = false);
  void count_votes(Now now, RaftOutput& out);
  void become_follower(Now now, Term term, const NodeId& leader, RaftOutput& out);
  void become_leader(Now now, LeaderCause cause, RaftOutput& out);
  bool leader_is_near(Now now) const;
  bool is_abstaining() const { return abstains_ && !had_leader_contact(); }
  bool starts_elections() const { return may_campaign() && !is_abstaining() && !holds_back_; }
  // False if the term is so far ahead that one node alone can't make this node adopt it.
  [[nodiscard]] bool can_reach(Now now, const NodeId& from, Term term);
  void on(Now now, const NodeId& from, Incarnation incarnation, const PreVoteRequest& m, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, const PreVoteResponse& m, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, const VoteRequest& m, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, const VoteResponse& m, RaftOutput& out);

  // replication.cpp
  [[nodiscard]] bool follow(Now now, const NodeId& from, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, AppendRequest& m, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, const AppendResponse& m, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, const Heartbeat& m, RaftOutput& out);
  void on(Now now, const NodeId& from, Incarnation incarnation, const HeartbeatResponse& m, RaftOutput& out);
  // transfer.cpp
  void on(Now now, const NodeId& from, Incarnation incarnation, const TimeoutNow& m, RaftOutput& out);
  void continue_transfer(Now now, RaftOutput& out);
  // Leader only. may_lead(): the node is a healthy voter and isn't draining. lags(): it lacks too many
  // entries to take over now.
  bool may_lead(Now now, const NodeId& id, const Peer& peer) const;
  bool lags(const Progress& progress) const;
  // replication.cpp
  HeartbeatResponse heartbeat_response(Now now, Round round) const;
  std::span<const Entry> entries_that_fit(std::span<const Entry> entries) const;
  bool a_majority_has_room() const;
  void take_entries(const NodeId& from, AppendRequest& m, RaftOutput& out);
  void send_owed_ack(RaftOutput& out);
  void append_from_leader(std::span<const Entry> entries, RaftOutput& out);
  void refuse_append(const NodeId& from, const AppendRequest& m, RaftOutput& out);
  void append_own(Now now, EntryKind kind, Blob payload, RaftOutput& out, bool corrects_time = false);
  void replicate(Now now, const NodeId& id, Peer& peer, RaftOutput& out);
  void replicate_all(Now now, RaftOutput& out);
  void send_appends(Now now, const NodeId& id, Peer& peer, RaftOutput& out);
  void send_append(Now now, const NodeId& id, Progress& progress, std::vector<Entry> entries,
                   RaftOutput& out);
  void lead(Now now, RaftOutput& out);
  void send_heartbeats(Now now, bool to_all, RaftOutput& out);
  void send_heartbeat(Now now, const NodeId& id, const Peer& peer, const Blob& report, RaftOutput& out);
  void maybe_commit(Now now, RaftOutput& out);
  void advance_commit(Index to);
  bool hears_a_majority(Now now) const;
  Stamp stamp(Now now) const;
  // Leader only: the wall time that a majority of the voters' clocks show; nullopt if no majority agrees.
  std::optional<int64_t> agreed_wall_ms(Now now) const;

  // reconfigure.cpp
  void follow_configuration(Now now, const Configuration& before);
  void forget_departed(Now now);
  void retire(Now now, RaftOutput& out);

  // reads.cpp
  void want_read_round(Now now, RaftOutput& out);
  void start_read_round(Now now, RaftOutput& out);
  void finish_read_rounds(Now now, RaftOutput& out);
  void confirm_clocks(Now now, Round confirmed, RaftOutput& out);
  void fail_reads();

  // raft.cpp
  // Sends a message once the hard state and the write `after` are durable.
  void send(const NodeId& to, RaftBody body, PersistId after, RaftOutput& out);
  // Appends the entries and writes them to disk; together with the hard state if `hard`. Messages wait until
  // a hard state is durable.
  void write(std::span<const Entry> entries, bool hard, RaftOutput& out);
  void persist_hard(RaftOutput& out) { write({}, true, out); }
  bool accepts(const NodeId& from, Incarnation incarnation, const RaftMessage& message, RaftOutput& out);
  // False if this node leads and `incarnation` isn't the data directory of the member with this id.
  bool is_current_process(const NodeId& id, Incarnation incarnation) const;
  void handle_lower_term(const NodeId& from, const RaftMessage& message, RaftOutput& out);

  NodeId self_;
  Incarnation incarnation_;
  bool waits_for_flush_;
  ElectionTimer timer_;

  HardState hard_;
  Log log_;
  Role role_ = Follower{};
  // The incarnation that got this term's vote; empty after a restart. The id alone isn't enough, since
  // another disk may appear under it.
  Incarnation voted_incarnation_;
  Term led_;  // the last term in which this process led
  Index commit_;
  Index applied_;
  DiskWrites writes_;

  KnownLeader known_leader_;
  std::map<NodeId, Term> far_terms_;    // of members that are too far ahead for can_reach()
  std::map<NodeId, LeaderCause> gone_;  // peers whose process has ended, and why
  Freshness freshness_;
  FollowerClock clock_;
  bool abstains_ = false;
  bool holds_back_ = false;
  bool draining_ = false;
  bool steps_in_ = false;
  bool is_overloaded_ = false;
  bool owes_ack_ = false;
  FreeLogSpace space_;
  std::vector<Incarnation> rolled_back_disks_;
  FinishedReads finished_reads_;
  RaftCounters counters_;
  const HeartbeatReports& reports_;
};

}  // namespace patronus
