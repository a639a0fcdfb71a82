// What the writes of all clients experience at this node: how long they take, and which quotas refuse them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "core/state/result.h"
#include "core/state/state_view.h"
#include "io/contract/cluster/experience.h"
#include "io/node/activity/times.h"

namespace patronus::activity {

class WriteStats {
 public:
  // `store` must outlive this object.
  explicit WriteStats(const StateView& store) : store_(store) {}

  // Counts a write that has come back from the core, also if a quota has refused it.
  void count(const WriteResult& result, Duration latency, Instant now);
  // Counts a Redis command that has got OOM, which doesn't say whose quota it is.
  void count_out_of_memory(std::string_view ns, Instant now);
  void end_period(Instant now);

  [[nodiscard]] Times since_start() const { return times_.since_start(); }
  [[nodiscard]] contract::ClientExperience experience(Instant now) const;

 private:
  // A quota's use when it last refused a write.
  struct Shortage {
    std::string ns;  // one that the quota covers; empty for the cluster's quota
    contract::RefusedWrites refused;
    Instant at;
  };

  [[nodiscard]] contract::RefusedWrites use_of(std::string_view ns) const;
  [[nodiscard]] bool lasts(const Shortage& shortage, Instant now) const;
  void count_refusal(std::string_view ns, Instant now);

  const StateView& store_;
  RecentTimes times_;
  uint64_t slow_in_period_ = 0;
  struct {
    size_t periods = 0;
    uint64_t writes = 0;
    Times latest;  // of the last period that had writes
  } slowdown_;
  std::map<std::pair<contract::QuotaScope, std::string>, Shortage> shortages_;
};

}  // namespace patronus::activity
