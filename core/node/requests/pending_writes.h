// The writes that this node's clients wait for. Each has a sequence number. The node sends it to the leader,
// and again if the leader changes; deduplication makes that harmless. The log says what the result is.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/requests/charge.h"

namespace patronus {

struct PendingWrite {
  enum class Stage : uint8_t {
    kOrdinary,
    kHeldBack,  // by a long write; it is sent again afterwards
    kLong,      // it is a long write that has begun
  };

  RequestId request;
  Blob command;
  Instant deadline;
  Instant sent_at;
  bool sent = false;  // it may be in some node's log
  Term proposed_in;   // the term in which this node appended it to its own log
  Charge charge = {};
  bool is_repeated = false;  // it was sent more than once
  Stage stage = Stage::kOrdinary;
  Instant since = {};
  Duration patience = {};  // from then to its first deadline
};

class PendingWrites {
 public:
  // Each boot has its own range of sequence numbers, so that none is ever used twice.
  explicit PendingWrites(uint64_t boot);

  // False if too many writes are pending: a new one must be refused. The node's own writes have a reserve,
  // since those of clients may be waiting for them, as for the steps of a long write.
  bool has_room(protocol::Version version, bool is_own = false) const;
  // The sequence number of the next write, and the lowest one that is still pending.
  uint64_t next_sequence() const { return next_; }
  uint64_t resolved_below() const { return pending_.empty() ? next_ : pending_.begin()->first; }

  // Adds a write whose command was encoded with next_sequence(). Check has_room() first.
  void add(PendingWrite write);
  PendingWrite* find(uint64_t sequence);
  // The leader has the write and is working towards it, so its patience begins again. That ends after
  // limits::kWriteDelayMax.
  void renew(uint64_t sequence, Instant now);
  // Removes a write, whatever its outcome. nullopt if it is no longer pending.
  std::optional<PendingWrite> resolve(uint64_t sequence);
  // Removes and returns a write whose deadline has passed; nullopt if there is none.
  std::optional<PendingWrite> take_expired(Instant now);
  // Gives more time to those whose deadline has passed while a long write has kept them waiting.
  void be_patient(Instant now);
  // Lets the writes that are held back go on if `may_go` agrees, each with its whole time again.
  void release(Instant now, const std::function<bool(PendingWrite&)>& may_go);
  // In the order of the sequence numbers.
  void for_each(const std::function<void(PendingWrite&)>& visit);

  Instant deadline() const { return deadlines_.empty() ? Instant::never() : deadlines_.begin()->first; }
  size_t size() const { return pending_.size(); }

 private:
  void set_deadline(uint64_t sequence, PendingWrite& write, Instant deadline);

  uint64_t next_;
  size_t bytes_ = 0;  // of all commands
  std::map<uint64_t, PendingWrite> pending_;
  std::set<std::pair<Instant, uint64_t>> deadlines_;
};

}  // namespace patronus
