// One watch of an etcd client: what it wants, and the messages that it gets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "core/state/history/change_log.h"
#include "core/state/kv/key_range.h"
#include "io/node/streams/watch_format.h"
#include "io/services/etcd/call.h"

namespace patronus::etcd {

// Stands for all watches of a stream, or for none.
inline constexpr int64_t kNoWatch = -1;

struct WatchRequest {
  std::string key;
  std::string end;
  Index from;  // the first revision that is sent; 0: the next one
  bool skips_puts = false;
  bool skips_deletions = false;
  bool returns_old = false;
  bool reports_progress = false;
  bool resumes = false;  // its client does, by itself, from the last revision that it was told
  bool wants_fragments = false;
  int64_t id = 0;

  [[nodiscard]] KeyRange range() const { return {key, end}; }
  [[nodiscard]] bool wants(const KeyChange& change) const;
};

// Appends a WatchResponse.
void append_watch_response(std::string& text, const Client& client, Index revision, int64_t id,
                           const PutFields& put);

class WatchMessages final : public WatchFormat {
 public:
  // `client` and `compared` must outlive it. That counts the changes which all watches of a stream have
  // looked at in this turn.
  WatchMessages(const Client& client, WatchRequest request, size_t& compared)
      : client_(client), request_(std::move(request)), compared_(compared), told_(request_.from.prev()) {}

  std::string next(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) override;
  [[nodiscard]] std::string progress(const WatchList& watched, bool is_last) override;
  [[nodiscard]] std::string compacted(Index revision) const override;

 private:
  [[nodiscard]] size_t size_of(const KeyChange& change) const;
  [[nodiscard]] std::string events(std::span<const KeyChange* const> changes, Index revision) const;

  const Client& client_;
  WatchRequest request_;
  size_t& compared_;
  Index told_;  // the client would resume after it
};

}  // namespace patronus::etcd
