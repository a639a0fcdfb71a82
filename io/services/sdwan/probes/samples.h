// The measurements of this node's own probes. They stay on this node; the cluster's verdicts are in Tables.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/state/sdwan/table_ops.h"
#include "core/state/sdwan/tables.h"
#include "io/base/json/writer.h"

namespace patronus::sdwan {

// The values of an endpoint or path at one time, over the window of its last probes.
struct Sample {
  WallTime at;
  uint32_t latency_us = 0;  // smoothed round-trip time; 0 if no probe was answered
  uint32_t jitter_us = 0;   // as in RFC 3550, section 6.4.1, from round-trip times
  uint32_t loss_ppm = 0;
  uint8_t score = 0;      // 0 to 100
  bool answered = false;  // at least one probe in the window was answered

  friend bool operator==(const Sample&, const Sample&) = default;
};

// Adds all but its time to an open object.
inline json::Writer& write_measured(json::Writer& out, const Sample& sample) {
  if (sample.answered) {
    out.field("latency_ms", sample.latency_us / 1e3).field("jitter_ms", sample.jitter_us / 1e3);
  } else {
    out.key("latency_ms").null().key("jitter_ms").null();
  }
  return out.field("packet_loss_pct", sample.loss_ppm / 1e4)
      .field("score", static_cast<unsigned>(sample.score));
}

// For HTTP routes and metrics. For use on the event loop's thread only.
class Samples {
 public:
  virtual ~Samples() = default;

  // nullopt if this node doesn't probe it, or has no results yet.
  virtual std::optional<Sample> latest(const EndpointKey& endpoint) const = 0;
  virtual std::optional<Sample> latest(const PathKey& path) const = 0;
  // Samples from `from` on, the oldest first.
  virtual std::vector<Sample> since(const EndpointKey& endpoint, WallTime from) const = 0;
  virtual std::vector<Sample> since(const PathKey& path, WallTime from) const = 0;
  // By its path_number(); null if this node doesn't probe it. The tables may no longer have it.
  virtual const PathKey* path_numbered(uint64_t number) const = 0;
  // Between two probes of one target; 0: there are none.
  virtual double interval_seconds() const = 0;
};

}  // namespace patronus::sdwan
