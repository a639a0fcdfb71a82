#include "io/node/activity/busy_keys.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"

namespace patronus::activity {

void BusyKeys::add(std::string_view ns, std::string_view key) {
  const uint64_t hash = hash64(key, hash64(ns));
  auto counter = std::ranges::find(present_, hash, &Counter::hash);
  if (counter == present_.end()) {
    counter = present_.size() < limits::kBusyKeysKept
                  ? present_.emplace(present_.end())
                  : std::ranges::min_element(present_, {}, &Counter::rank);
    counter->hash = hash;
    counter->inherited = counter->rank();
    counter->count.ns = ns;
    counter->count.key = key.substr(0, limits::kShownKeyBytes);
    counter->count.requests = 0;
  }
  counter->count.requests += weight_;
  if (++samples_ < limits::kKeysCountedExactly) {
    until_sample_ = weight_ = 1;
    return;
  }
  // Randomize the sampling interval, or a client that cycles through a few commands would always be sampled
  // at the same command.
  draws_ = draws_ * 6'364'136'223'846'793'005 + 1'442'695'040'888'963'407;  // Knuth's generator for MMIX
  until_sample_ = 1 + static_cast<uint32_t>(draws_ >> 40) % (2 * limits::kKeySampleStride - 1);
  weight_ = limits::kKeySampleStride;
}

void BusyKeys::end_period() {
  samples_ = 0;
  until_sample_ = weight_ = 1;
  if (++periods_ % limits::kRecentPeriods == 0) earlier_ = std::exchange(present_, {});
}

std::vector<KeyCount> BusyKeys::counts() const {
  std::vector<KeyCount> all;
  for (const std::vector<Counter>* counters : {&present_, &earlier_}) {
    for (const Counter& counter : *counters) all.push_back(counter.count);
  }
  return all;
}

}  // namespace patronus::activity
