// Requests of clients: writes on their way to the leader's log, reads that wait for an index, and the
// responses. As leader, it also appends the writes that other nodes forward.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/node/context.h"
#include "core/node/reconfiguration.h"
#include "core/node/requests/bounded_reads.h"
#include "core/node/requests/entry_times.h"
#include "core/node/requests/forwarder.h"
#include "core/node/requests/pending_reads.h"
#include "core/node/requests/pending_writes.h"

namespace patronus {

class ScriptRuns;

class Requests : public Duty {
 public:
  Requests(NodeContext& node, const Reconfiguration& changes, ScriptRuns& scripts)
      : Duty(node), changes_(changes), scripts_(scripts) {}
  // Call it first, once the start of this process is counted.
  void start();
  bool is_started() const { return writes_.has_value(); }

  void on_write(Now now, ClientWrite& event, Effects& out, bool is_own = false);
  // Submits a write that no client waits for. It is abandoned after `patience`.
  void submit(Now now, WriteOp op, Duration patience, Effects& out);
  void on_read(Now now, ClientRead& event, Effects& out);
  void on_forwarded(Now now, const PeerMessage& event, const ForwardWrites& writes, Effects& out);
  void on_refused(const WritesRefused& refused, Effects& out);
  void on_delayed(Now now, const WritesDelayed& delayed);
  void on_read_request(Now now, const NodeId& from, const ReadIndexRequest& request, Effects& out);
  void on_read_response(Now now, const ReadIndexResponse& response) {
    reads_.answered(now.mono, response.ticket, response.index);
  }
  // An entry of the log was applied.
  void applied(const Entry& entry, Applied&& applied, Effects& out);

  // A leadership transfer has ended. If this node still leads, it proposes the writes that arrived meanwhile.
  void end_transfer(Now now, Effects& out);

  // Sends pending requests to a new leader, and asks the leader for read indexes.
  void step(Now now, Effects& out) {
    times_.follow(raft_, store_.applied(), now.mono);
    follow_leader(now, out);
    keep_fresh(now);
    ask_for_indexes(now, out);
  }
  // Sends the leader the writes and the request for a read index that have waited for the event Flush.
  void flush(Now now, Effects& out);
  bool needs_flush() const {
    return !to_forward_.empty() || (boot_.waits_for_flush && reads_.wants_index() && has_way_to_ask());
  }
  // Sends the leader the writes that wait for the event Flush, without waiting for it.
  void send_forwarded(Effects& out);
  // Answers reads. Comes after all committed entries are applied.
  void serve_reads(Now now, Effects& out);
  // Repeats requests that may be lost, and answers those whose deadline has passed. Comes after everything
  // that could still serve them.
  void retry_and_expire(Now now, Effects& out);
  Instant deadline() const {
    return std::min({writes_->deadline(), reads_.deadline(), next_retry_, next_refresh(),
                     next_further_request(), held_reads_.empty() ? Instant::never() : next_held_check_});
  }

  uint64_t next_sequence() const { return writes_->next_sequence(); }
  size_t unanswered() const { return writes_->size() + reads_.size() + held_reads_.size(); }
  size_t index_requests() const { return reads_.under_way(); }

 private:
  // Accepts a write for this leader's log, or returns why not. kNoLeader: this leader is transferring
  // leadership, so the write is for the next one.
  std::optional<Outcome> propose(Now now, const Blob& command, Charge charge, Effects& out);
  void follow_leader(Now now, Effects& out);
  // Everything that was committed before this is applied here; nullopt if that is unknown.
  std::optional<Instant> fresh_as_of() const;
  Instant next_refresh() const;
  void keep_fresh(Now now);
  // A replica has been admitted or forgotten.
  void follow_origin(Effects& out);
  void ask_for_indexes(Now now, Effects& out);
  [[nodiscard]] std::optional<Outcome> send_write(Now now, PendingWrite& write, Effects& out);
  void forward(const Blob& command, Effects& out);
  bool has_way_to_ask() const;
  // When to ask for a read index although a request is under way.
  Instant next_further_request() const {
    const Instant next = reads_.asked() ? reads_.next_request() : Instant::never();
    return next != Instant::never() && has_way_to_ask() ? next : Instant::never();
  }
  void ask_for_index(Now now, Effects& out);
  // Tells nodes which of their writes wait for scripts.
  void report_delays(Now now, Effects& out);
  void retry_lost(Now now, Effects& out);
  void expire(Now now, Effects& out);
  void serve_read(Now now, ClientRead&& read, Effects& out);
  // requests_held.cpp: what waits for long writes.
  [[nodiscard]] bool is_held(const ClientRead& read) const;
  // As Store::holds_back(). A large request also waits for others if they have used up the memory for them.
  [[nodiscard]] bool holds_back(const WriteOp& op) const;
  // False if the result is the write's.
  [[nodiscard]] static bool keeps_waiting(PendingWrite& write, const Applied& applied);
  void finish_long_write(FinishedWrite&& finished, Effects& out);
  void follow_releases(Now now, Effects& out);
  void expire_held(Now now, Effects& out);
  ReadResult answer(const Query& query) const;
  void refuse_read(RequestId request, ReadFailure failure, Index revision, Effects& out);
  void refuse_write(RequestId request, Outcome outcome, bool maybe_applied, Effects& out);

  const Reconfiguration& changes_;
  ScriptRuns& scripts_;
  std::optional<PendingWrites> writes_;
  Incarnation origin_;  // of the pending writes
  PendingReads reads_;
  BoundedReads bounded_;
  EntryTimes times_;
  std::vector<ClientRead> held_reads_;  // they are ready, but their namespace is held
  Instant next_held_check_;
  uint64_t releases_ = 0;         // Store::releases() when those and the writes were last looked at
  std::vector<Blob> to_forward_;  // to the known leader, in one message
  size_t to_forward_bytes_ = 0;
  Instant next_retry_ = Instant::never();
  // Writes of other nodes that arrived during a leadership transfer. The rest is sent again by those nodes.
  std::vector<std::pair<Blob, Charge>> postponed_;
  size_t postponed_bytes_ = 0;
  std::map<NodeId, Forwarder> forwarders_;
};

}  // namespace patronus
