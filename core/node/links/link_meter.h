// Measures one link by the responses to its probes. Probes share the connection with Raft, so queues and lost
// segments delay them as much as a write.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/node/links/limits.h"
#include "core/node/links/link_row.h"

namespace patronus {

// Converts to microseconds. It rounds up, so only a zero duration gives 0.
[[nodiscard]] uint32_t reported_us(Duration duration);

class LinkMeter {
 public:
  explicit LinkMeter(Instant now) : began_(now) {}

  // Records the response to the probe that was sent at `sent`.
  void responded(Instant sent, Instant now);
  // `silence`: how long a link may go without a response.
  [[nodiscard]] LinkState state(Instant now, Duration silence) const;
  [[nodiscard]] LinkReport report(const NodeId& peer, Instant now, Duration silence) const;
  [[nodiscard]] std::optional<Instant> last_response() const { return responded_at_; }
  // The fastest of the latest few probes, which leaves out the time that a busy peer adds to some.
  [[nodiscard]] Duration recent_round_trip() const;

 private:
  [[nodiscard]] size_t stalls() const;

  Instant began_;
  std::optional<Instant> responded_at_;
  Instant sampled_at_;
  std::array<Duration, limits::kLinkSamples> samples_{};
  size_t count_ = 0;
  Duration fastest_ = Duration::max();
  bool is_slow_ = false;
};

}  // namespace patronus
