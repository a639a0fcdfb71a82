// Watches of etcd's clients: a stream of messages, one on each line.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/state/history/change_log.h"
#include "core/state/kv/key_range.h"
#include "io/api/call.h"
#include "io/api/services.h"
#include "io/streams/watch_format.h"

namespace patronus::etcd {

struct WatchRequest {
  std::string key;
  std::string end;
  Index from;  // the first revision that is sent
  bool skips_puts = false;
  bool skips_deletions = false;
  bool returns_old = false;
  bool reports_progress = false;
  uint64_t id = 0;

  [[nodiscard]] KeyRange range() const { return {key, end}; }
  [[nodiscard]] bool wants(const KeyChange& change) const;
};

class WatchMessages final : public WatchFormat {
 public:
  // `node` must outlive it.
  WatchMessages(const api::Services& node, std::vector<WatchRequest> requests)
      : node_(node), requests_(std::move(requests)) {}

  [[nodiscard]] std::string created(Index revision) const;
  std::string next(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) const override;
  std::string progress(const WatchList& watched) const override;
  std::string compacted(Index revision) const override;

 private:
  const api::Services& node_;
  const std::vector<WatchRequest> requests_;
};

[[nodiscard]] api::Step watch(api::Services& node, api::Call& call, Now now);

}  // namespace patronus::etcd
