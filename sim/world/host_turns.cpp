// Turns of a simulated event loop. What a turn has made leaves the node only when the time of its work has
// passed.
#include <algorithm>
#include <string>
#include <utility>

#include "sim/world/host.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

// All kinds of work have their budget, and the largest piece of a simulated client is less than one more.
constexpr Work kTurnWorkMax = 10 * limits::kTurnWork;

}  // namespace

void Host::after_step() {
  observer_(*this);
  upgrade_if_needed();
  if (!std::exchange(flush_due_, true)) end_turn_after(kTurn);
}

void Host::end_turn_after(Duration time) {
  events_.after(time, [this, process = process_] {
    if (process != process_ || !is_up()) return;
    const WorkMeter& meter = node().store().meter();
    const Duration busy = profile_.work_time * static_cast<int64_t>(meter.done() - timed_work_);
    timed_work_ = meter.done();
    if (busy > kTurn) return end_turn_after(busy - kTurn);
    flush_due_ = false;
    if (frozen_) {
      while_frozen_.emplace_back([this, process] { run(process, [](Driver&) {}); });
      return;
    }
    driver_->flush();
    const Work work = meter.done() - std::exchange(turn_began_, meter.done());
    if (work > kTurnWorkMax)
      throw Violation("turns", name_ + " does " + std::to_string(work) + " steps of work in one turn");
    longest_turn_ = std::max(longest_turn_, work);
    observer_(*this);
  });
}

}  // namespace patronus::sim
