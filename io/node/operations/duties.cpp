#include "io/node/operations/duties.h"

#include <algorithm>

#include "core/node/node.h"

namespace patronus::api {

void Duties::add(Step step, Deadline deadline) {
  steps_.push_back(std::move(step));
  if (deadline) deadlines_.push_back(std::move(deadline));
}

void Duties::every(Duration interval, Step step) { periodic_.push_back({interval, std::move(step), {}}); }

void Duties::repeat_soon() {
  for (Periodic& duty : periodic_) duty.due = {};
}

void Duties::step(DutyHost& host, Now now) {
  for (Periodic& duty : periodic_) {
    if (now.mono < duty.due || !host.node().vouches(now)) continue;
    duty.due = now.mono + duty.interval;
    duty.step(host, now);
  }
  for (const Step& each : steps_) each(host, now);
}

Instant Duties::deadline() const {
  Instant next = Instant::never();
  for (const Deadline& each : deadlines_) next = std::min(next, each());
  return next;
}

}  // namespace patronus::api
