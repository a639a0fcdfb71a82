// What a client watches, and how its protocol writes the changes.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/state/history/change_log.h"
#include "io/node/gateway/watches.h"

namespace patronus {

// A revision with more changes is sent in several turns.
inline constexpr size_t kChangesAtOnce = 10'000;

// What one connection watches.
struct WatchList {
  std::vector<Watch> all;
  Index seen;             // the client has been sent all changes up to this revision
  bool is_named = false;  // events say to which watches they belong
  size_t taken = 0;       // changes already read of a revision that is too large for one turn
};

// If changes that the client hasn't seen were compacted, returns the compaction revision.
[[nodiscard]] std::optional<Index> compacted_for(const WatchList& watched, const ChangeLog& log);

// The changes after WatchList::seen in all namespaces that are watched. Valid until the next entry.
class UnseenChanges {
 public:
  struct Change {
    std::string_view ns;
    const KeyChange* change;
  };

  UnseenChanges(const WatchList& watched, const ChangeLog& log, Index applied);
  // Returns the next revision and sets `changes` to its changes; nullopt if no revision is left. If `taken`
  // isn't 0 afterwards, the revision has more changes: pass the same `taken` in the next turn.
  [[nodiscard]] std::optional<Index> next(std::vector<Change>& changes, size_t& taken);
  // The revision that the client is at after next() has returned nullopt.
  [[nodiscard]] Index last() const { return last_; }

 private:
  struct Rest {
    std::string_view ns;
    ChangeList::Iterator at;
    ChangeList::Iterator end;
  };
  std::vector<Rest> rests_;  // none is empty
  Index last_;
};

// Writes changes in a client's protocol.
class WatchFormat {
 public:
  WatchFormat() = default;
  virtual ~WatchFormat() = default;
  WatchFormat(const WatchFormat&) = delete;
  WatchFormat& operator=(const WatchFormat&) = delete;

  // Returns the changes after `watched.seen` and advances it. Stops after the revision that reaches
  // `bytes_max`, or when it has compared enough for one call. The log must have all changes after
  // `watched.seen`.
  [[nodiscard]] virtual std::string next(WatchList& watched, const ChangeLog& log, Index applied,
                                         size_t bytes_max) = 0;
  // A progress notification: all changes up to `watched.seen` were sent. It also serves as a keep-alive.
  // `is_last` is true if the node is draining.
  [[nodiscard]] virtual std::string progress(const WatchList& watched, bool is_last) = 0;
  // Ends the stream of a client that has fallen behind the log: it must list its keys again.
  [[nodiscard]] virtual std::string compacted(Index revision) const = 0;
};

}  // namespace patronus
