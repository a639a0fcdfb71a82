// Where the time of requests goes: waiting, disk, replication and execution.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/base/work.h"
#include "core/state/result.h"
#include "io/contract/cluster/experience.h"
#include "io/node/activity/limits.h"

namespace patronus::activity {

// The sums over some requests.
struct Times {
  uint64_t requests = 0;
  uint64_t waiting_ns = 0;
  uint64_t disk_ns = 0;
  uint64_t replication_ns = 0;
  uint64_t execution_ns = 0;

  // Whatever the delays and the work don't explain counts as waiting.
  void count(Duration latency, const Delays& delays, Work work) {
    auto left = static_cast<uint64_t>(latency.count());
    const uint64_t disk = std::min(static_cast<uint64_t>(delays.disk.count()), left);
    const uint64_t replication = std::min(static_cast<uint64_t>(delays.replication.count()), left - disk);
    const uint64_t execution = work * 1'000 / kWorkPerMicrosecond;
    left -= disk + replication;
    ++requests;
    waiting_ns += left - std::min(left, execution);
    disk_ns += disk;
    replication_ns += replication;
    execution_ns += execution;
  }
  void add(const Times& other) {
    for (const auto sum : {&Times::requests, &Times::waiting_ns, &Times::disk_ns, &Times::replication_ns,
                           &Times::execution_ns})
      this->*sum += other.*sum;
  }
  // nullopt if there are no requests.
  [[nodiscard]] std::optional<contract::LatencySplit> means() const {
    if (requests == 0) return std::nullopt;
    const auto mean_ms = [&](uint64_t ns) {
      const uint64_t us = ns / requests / 1'000;
      return static_cast<double>(us) / 1e3;
    };
    return contract::LatencySplit{requests, mean_ms(waiting_ns), mean_ms(disk_ns), mean_ms(replication_ns),
                                  mean_ms(execution_ns)};
  }

  void serialize(auto& ar) {
    for (uint64_t* number : {&requests, &waiting_ns, &disk_ns, &replication_ns, &execution_ns})
      ar.short_number(*number);
  }
};

// The Times of the latest limits::kRecentPeriods periods, and of all periods together.
class RecentTimes {
 public:
  [[nodiscard]] Times& present() { return periods_.front(); }
  void end_period() {
    older_.add(periods_.back());
    std::shift_right(periods_.begin(), periods_.end(), 1);
    present() = {};
  }
  [[nodiscard]] Times recent() const { return added_to({}); }
  [[nodiscard]] Times since_start() const { return added_to(older_); }

 private:
  [[nodiscard]] Times added_to(Times sum) const {
    for (const Times& period : periods_) sum.add(period);
    return sum;
  }

  std::array<Times, limits::kRecentPeriods> periods_;  // the latest first
  Times older_;
};

}  // namespace patronus::activity
