#include "sim/world/prober.h"

#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/service.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Prober::Prober(Machine machine, Duration interval, bool measures, uint64_t seed, Lines& lines, Events& events,
               Driver& driver)
    : machine_(std::move(machine)),
      measures_(measures),
      lines_(lines),
      events_(events),
      driver_(driver),
      crypto_(kClusterSecret, seed),
      socket_(lines.open(machine_.id,
                         [this](const std::string& datagram) {
                           machine_.run([this, datagram] { engine_.received(datagram); });
                         })),
      engine_({interval, true, true}, crypto_, *this) {
  static_cast<api::SdwanService&>(driver_.bundled()).samples = &engine_;
}

void Prober::look_up(size_t slot, const Address& name) {
  events_.after(5ms, [this, run = machine_.run, slot, name] {
    run([this, slot, name] { engine_.looked_up(slot, Lines::resolve(name)); });
  });
}

// This object may be gone when the event comes, and then `run` does nothing.
void Prober::wake_at(Instant at) {
  events_.at(machine_.when_clock_shows(at), [this, run = machine_.run, timer = ++timer_] {
    run([this, timer] {
      if (timer == timer_) engine_.wake();
    });
  });
}

const Tables& Prober::tables() const {
  static const Tables kNone;
  return measures_ ? driver_.node().store().tables() : kNone;
}

void Prober::propose(VerdictsOp&& verdicts) {
  driver_.submit(TableOp{std::move(verdicts)}, limits::kVerdictRetry);
  has_work_ = true;
}

// The health checker takes any text for the reason of a failure.
void Prober::turned(const std::string&) {
  driver_.worker_ran("");
  static_cast<api::SdwanService&>(driver_.bundled()).probes = engine_.figures();
}

}  // namespace patronus::sim
