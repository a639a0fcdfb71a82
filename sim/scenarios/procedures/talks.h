// What trials about connections have in common.
#pragma once

#include <chrono>

#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

class TalkTrials : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;

 protected:
  // The time until what is on its way has arrived.
  void pass_on_the_way() { pass(2 * profile_.latency_max + std::chrono::milliseconds(1)); }
};

}  // namespace patronus::sim
