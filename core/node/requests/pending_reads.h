// The reads that this node's clients wait for. A linearizable read first needs a read index from the leader;
// all reads that wait at the same moment share one request for it. Then it waits until this node has applied
// that index, like a stale read with a minimum revision. Several requests may be under way
// (core/raft/read_window.h).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/requests/request.h"
#include "core/raft/read_window.h"

namespace patronus {

class PendingReads {
 public:
  // Each boot has its own range of tickets, so that a late response to a request of an earlier boot matches
  // none of this one.
  void set_boot(uint64_t boot) { ticket_ = boot << limits::kSequenceBitsPerBoot; }
  // Of the last request.
  uint64_t ticket() const { return ticket_; }

  bool has_room() const;
  void add(ClientRead read);

  // True if reads wait for an index and no request for one is in progress.
  bool wants_index() const { return !asked() && !without_index_.empty(); }
  // From then on, a request may begin for the reads that have none; never if all have one.
  Instant next_request() const { return without_index_.empty() ? Instant::never() : window_.opens_at(); }
  // Begins a request for all reads without an index. Returns its ticket.
  uint64_t ask(Instant now);
  // The last request may be lost, and is sent again. Returns its ticket, the same as before: an answer that
  // was only slow counts too.
  uint64_t ask_again(Instant now) {
    asked_at_ = now;
    return ticket_;
  }
  size_t under_way() const { return window_.size(); }
  bool asked() const { return under_way() > 0; }
  Instant asked_at() const { return asked_at_; }
  // The requests were lost: their reads need a new one.
  void drop_request();
  // The leader's response. It also serves the reads of earlier requests, and is ignored unless its own is
  // under way.
  void answered(Instant now, uint64_t ticket, Index index);

  // A read that can be served now that this node has applied `applied`; nullopt if there is none.
  std::optional<ClientRead> take_ready(Index applied);
  struct Expired {
    ClientRead read;
    bool has_index = false;
  };
  std::optional<Expired> take_expired(Instant now);

  Instant deadline() const { return deadlines_.empty() ? Instant::never() : deadlines_.begin()->first; }
  size_t size() const { return reads_.size(); }

 private:
  struct Waiting {
    ClientRead read;
    std::optional<Index> needs;  // must be applied first; nullopt: not known yet
  };
  struct Requested {
    uint64_t ticket;
    uint64_t id;
  };

  void set_index(uint64_t id, Index index);

  uint64_t next_id_ = 1;
  uint64_t ticket_ = 0;
  ReadWindow window_;
  Instant asked_at_;
  std::map<uint64_t, Waiting> reads_;
  std::vector<uint64_t> without_index_;
  std::deque<Requested> requested_;  // in the order of their tickets
  std::set<std::pair<Index, uint64_t>> by_index_;
  std::set<std::pair<Instant, uint64_t>> deadlines_;
};

}  // namespace patronus
