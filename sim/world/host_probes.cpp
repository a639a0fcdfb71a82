// The SD-WAN engine on a simulated machine.
#include "core/base/hash.h"
#include "sim/world/host.h"
#include "sim/world/prober.h"

namespace patronus::sim {

void Host::start_prober() {
  Prober::Machine machine;
  machine.id = id_;
  machine.clock = [this] { return clock(); };
  machine.when_clock_shows = [this](Instant shown_at) { return clock_.when_shows(shown_at); };
  machine.run = [this, process = process_](std::function<void()> what) {
    run_prober(process, std::move(what));
  };
  prober_ = std::make_unique<Prober>(std::move(machine), profile_.probe_interval, profile_.probes,
                                     hash64(name_, process_), *lines_, events_, *driver_);
  prober_->start();
}

// Like run(), but the checkers look at the node only if the engine has given it something to do. It is called
// often.
void Host::run_prober(uint64_t process, std::function<void()> what) {
  if (process != process_ || !is_up()) return;
  if (frozen_) {
    while_frozen_.emplace_back([this, process, moved = std::move(what)] { run_prober(process, moved); });
    return;
  }
  what();
  if (prober_->take_work()) after_step();
}

}  // namespace patronus::sim
