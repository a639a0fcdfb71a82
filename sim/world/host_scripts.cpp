// The processes for scripts of a simulated machine.
#include <algorithm>
#include <string>
#include <utility>

#include "sim/world/host.h"
#include "sim/world/script_process.h"
#include "sim/world/violation.h"

namespace patronus::sim {

void Host::tell_scripts(uint64_t number, std::string&& message) {
  Scripts& child = scripts_[number];
  if (!child.process) child.process = std::make_shared<ScriptProcess>();
  if (child.has_died) return;
  // In order, and not after end_scripts().
  const auto pass_on = [&](std::function<void(Driver&)> what) {
    child.busy_until = std::max(child.busy_until, events_.now()) +
                       delays_.between(std::chrono::microseconds(20), std::chrono::microseconds(300));
    events_.at(child.busy_until, [this, number, process = process_, moved = std::move(what)] {
      run(process, [this, number, moved](Driver& driver) {
        if (scripts_.contains(number)) moved(driver);
      });
    });
  };
  const auto dies = [&] { return child.has_died = !is_healed_ && delays_.chance(2); };
  for (std::string& said : child.process->tell(message)) {
    if (dies()) break;
    pass_on([number, moved = std::move(said)](Driver& driver) {
      driver.script_said(number, std::string(moved));
    });
  }
  if (child.process->has_ended())
    throw Violation("scripts", name_ + " sent its process for scripts a message out of turn");
  if (!child.has_died) return;
  pass_on([this, number](Driver& driver) {
    scripts_.erase(number);
    driver.scripts_ended(number, "it was killed");
  });
}

void Host::end_scripts(uint64_t number) { scripts_.erase(number); }

}  // namespace patronus::sim
