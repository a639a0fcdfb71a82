#include "core/node/links/link_meter.h"

#include <algorithm>
#include <chrono>

namespace patronus {

uint32_t reported_us(Duration duration) {
  const int64_t us = std::chrono::ceil<std::chrono::microseconds>(duration).count();
  return static_cast<uint32_t>(std::clamp<int64_t>(us, 0, UINT32_MAX));
}

void LinkMeter::responded(Instant sent, Instant now) {
  // An earlier process of this node may have sent the probe.
  if (sent < began_ || sent > now) return;
  responded_at_ = now;
  // One stall delays all probes in flight, and must count only once.
  if (sent < sampled_at_) return;
  sampled_at_ = now;
  samples_.at(count_++ % samples_.size()) = now - sent;
  fastest_ = std::min(fastest_, now - sent);
  is_slow_ = is_slow_ ? stalls() > limits::kLinkStallsClear : stalls() >= limits::kLinkStallsSlow;
}

Duration LinkMeter::recent_round_trip() const {
  Duration fastest = count_ == 0 ? Duration{} : Duration::max();
  for (size_t age = 1; age <= std::min(count_, limits::kRecentLinkSamples); ++age)
    fastest = std::min(fastest, samples_.at((count_ - age) % samples_.size()));
  return fastest;
}

size_t LinkMeter::stalls() const {
  return static_cast<size_t>(std::ranges::count_if(
      samples_, [&](Duration sample) { return sample - fastest_ > limits::kLinkStall; }));
}

LinkState LinkMeter::state(Instant now, Duration silence) const {
  if (now - responded_at_.value_or(began_) > silence) return LinkState::kDown;
  if (count_ == 0) return LinkState::kUnknown;
  return is_slow_ ? LinkState::kSlow : LinkState::kUp;
}

LinkReport LinkMeter::report(const NodeId& peer, Instant now, Duration silence) const {
  LinkReport report{peer, state(now, silence)};
  if (!report.responds()) return report;
  const size_t known = std::min(count_, samples_.size());
  Duration sum{0};
  for (const Duration sample : samples_) sum += sample;
  report.round_trip_us = reported_us(sum / static_cast<int64_t>(known));
  report.fastest_us = reported_us(fastest_);
  report.stalled_percent = static_cast<uint8_t>(100 * stalls() / known);
  return report;
}

}  // namespace patronus
