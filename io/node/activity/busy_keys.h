// The keys that an application uses most, in constant memory. It counts a sample of the requests with the
// Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005).
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "io/node/activity/limits.h"
#include "io/node/activity/report.h"

namespace patronus::activity {

class BusyKeys {
 public:
  // Call it for each request that has a key. If it returns true, add() must follow.
  [[nodiscard]] bool wants_sample() { return --until_sample_ == 0; }
  void add(std::string_view ns, std::string_view key);
  // Every limits::kRecentPeriods calls, the older half of the counts is forgotten.
  void end_period();
  // A key may be listed twice.
  [[nodiscard]] std::vector<KeyCount> counts() const;

 private:
  struct Counter {
    uint64_t hash = 0;
    uint64_t inherited = 0;  // the evicted key's count; included in rank(), but not reported
    KeyCount count = {};

    [[nodiscard]] uint64_t rank() const { return inherited + count.requests; }
  };

  std::vector<Counter> present_;
  std::vector<Counter> earlier_;
  uint32_t until_sample_ = 1;
  uint32_t weight_ = 1;   // the number of requests that the next sample represents
  uint32_t samples_ = 0;  // in this period
  uint32_t periods_ = 0;
  uint64_t draws_ = 0;
};

}  // namespace patronus::activity
