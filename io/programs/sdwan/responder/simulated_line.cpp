#include "io/programs/sdwan/responder/simulated_line.h"

#include <utility>

namespace patronus::ctl {

void SimulatedLine::put(Instant now, const sdwan::UdpAddress& to, std::string_view bytes) {
  const bool is_lost = is_down(now) || random_.below(100) < faults_.loss_pct;
  if (is_lost || on_their_way_.size() >= kDatagramsMax) return;
  const Instant arrival = now + faults_.delay + random_.duration_below(faults_.jitter);
  on_their_way_.emplace(arrival, Datagram{to, std::string(bytes)});
}

std::optional<SimulatedLine::Datagram> SimulatedLine::take(Instant now) {
  if (next() > now) return std::nullopt;
  return std::move(on_their_way_.extract(on_their_way_.begin()).mapped());
}

}  // namespace patronus::ctl
