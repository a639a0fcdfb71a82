// One watch of an etcd client: what it wants, and the messages that it gets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "core/state/history/change_log.h"
#include "core/state/kv/key_range.h"
#include "io/node/streams/watch_format.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/long_response.h"

namespace patronus::etcd {

// Stands for all watches of a stream, or for none.
inline constexpr int64_t kNoWatch = -1;

struct WatchRequest {
  std::string key;
  std::string end;
  uint64_t start = 0;  // the first revision that the client wants; 0: the next one
  Index from;          // the same as an index, once the watch is created
  bool skips_puts = false;
  bool skips_deletions = false;
  bool returns_old = false;
  bool reports_progress = false;
  bool resumes = false;  // the client reconnects by itself, and resumes after the last revision it received
  bool wants_fragments = false;
  int64_t id = 0;

  [[nodiscard]] KeyRange range() const { return {key, end}; }
  [[nodiscard]] bool wants(const KeyChange& change) const;
};

// Appends a WatchResponse.
void append_watch_response(std::string& text, const Client& client, Index revision, int64_t id,
                           const PutFields& put);

// What the watches of one stream share.
struct WatchTurns {
  size_t compared = 0;  // changes that the watches have examined in this turn
  // The watch that sends a large revision. Nothing else may be sent between its pieces.
  std::optional<int64_t> unfinished;
  bool is_broken = false;  // that watch can't finish its message
};

class WatchMessages final : public WatchFormat {
 public:
  // `client` and `turns` must outlive it.
  WatchMessages(const Client& client, WatchRequest request, WatchTurns& turns)
      : client_(client), request_(std::move(request)), turns_(turns), last_sent_(request_.from.prev()) {}

  std::string next(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) override;
  [[nodiscard]] std::string progress(const WatchList& watched, bool is_last) override;
  [[nodiscard]] std::string compacted(Index revision) const override;
  [[nodiscard]] const WatchRequest& request() const { return request_; }

 private:
  // A revision whose events take several turns. Each message is measured first, and then written.
  struct LargeRevision {
    Index revision;
    ChangeList::Iterator begin = {};  // valid for one turn
    std::ptrdiff_t written = 0;       // how many of the revision's changes are written
    std::ptrdiff_t measured = 0;
    size_t bytes = 0;  // the size of the events that are measured but not written
    std::optional<LongResponse> message = {};
  };

  [[nodiscard]] std::string next_chunk(WatchList& watched, const ChangeList& changes, size_t bytes_max);
  [[nodiscard]] Progress emit_events(const EtcdNumbering& numbering, const Gap::Emit& emit);
  [[nodiscard]] size_t size_of(const KeyChange& change) const;
  [[nodiscard]] std::string events(std::span<const KeyChange* const> changes, Index revision) const;

  const Client& client_;
  WatchRequest request_;
  WatchTurns& turns_;
  std::optional<LargeRevision> large_;
  Index last_sent_;  // the last revision sent; the client would resume after it
};

}  // namespace patronus::etcd
