// If there are more targets than the rate allows in one interval, a round of probes takes longer. A target
// that is new, or whose result was unexpected, is then probed at the configured interval for a while.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "core/base/time.h"
#include "io/services/sdwan/probes/target.h"

namespace patronus::sdwan {

// The most urgent value comes first. The last two are for targets whose status is still unknown, so that each
// pair of sites gets one measured path before any gets a second.
enum class Urgency : uint8_t { kEndpoint, kSelectedPath, kSparePath, kFirstPathOfLink, kOtherNew };

class FollowUps {
 public:
  // Schedules at least `probes` more probes of the target. A target that is already queued keeps its
  // position.
  void add(const std::shared_ptr<Target>& target, Urgency urgency, size_t probes);
  // The next target to probe; null if none is due. Targets that have had a probe come before those of the
  // same urgency that wait for their first, so that some get a verdict soon when thousands wait.
  [[nodiscard]] std::shared_ptr<Target> take(Instant now, Duration spacing);
  [[nodiscard]] Instant deadline(Instant now) const;
  void drop_removed();

 private:
  struct Running {
    std::shared_ptr<Target> target;
    Instant due;
  };
  struct Queue {
    std::deque<Running> running;  // ordered by time
    std::deque<std::shared_ptr<Target>> waiting;

    [[nodiscard]] std::shared_ptr<Target> pop(Instant now);
  };
  std::array<Queue, 5> queues_;  // by Urgency
};

}  // namespace patronus::sdwan
