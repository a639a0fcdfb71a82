// A slow, lossy or flapping line, for demonstrations: keeps a responder's datagrams until they would arrive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/base/time.h"
#include "io/services/sdwan/probes/udp_address.h"

namespace patronus::ctl {

struct LineFaults {
  Duration delay{};
  Duration jitter{};      // added to the delay, evenly from 0 to this
  uint32_t loss_pct = 0;  // of 100 datagrams
  // The line is down for `outage` in each `outage_every`. Zero: never.
  Duration outage{};
  Duration outage_every{};

  bool any() const {
    return delay > Duration{0} || jitter > Duration{0} || loss_pct > 0 || outage > Duration{0};
  }
};

class SimulatedLine {
 public:
  struct Datagram {
    sdwan::UdpAddress to;
    std::string bytes;
  };
  // The most datagrams on their way; more are lost.
  static constexpr size_t kDatagramsMax = 4'096;

  SimulatedLine(const LineFaults& faults, uint64_t seed) : faults_(faults), random_(seed) {}

  // Takes a datagram, or loses it.
  void put(Instant now, const sdwan::UdpAddress& to, std::string_view bytes);
  // The next datagram that has arrived by now.
  [[nodiscard]] std::optional<Datagram> take(Instant now);
  // When take() returns the next one.
  Instant next() const { return on_their_way_.empty() ? Instant::never() : on_their_way_.begin()->first; }

 private:
  bool is_down(Instant now) const {
    return faults_.outage > Duration{0} && now.ns % faults_.outage_every.count() < faults_.outage.count();
  }

  LineFaults faults_;
  Random random_;
  std::multimap<Instant, Datagram> on_their_way_;  // by arrival
};

}  // namespace patronus::ctl
