// A second copy of the state that is rebuilt from its rows regularly, as in a node that restarts. It must
// give the same result and the same hash for every entry. Otherwise a restarted node would decide differently
// from the others.
#pragma once

#include <optional>
#include <string>

#include "core/state/store.h"

namespace patronus::sim {

class Twin {
 public:
  explicit Twin(const ResponseLimits& responses) : responses_(responses) {}

  // `lasting` has just applied this entry, with this result. Throws Violation.
  void follow(const Entry& entry, const Store& lasting, const Applied& applied);

 private:
  void build(const Store& lasting);

  const ResponseLimits& responses_;
  std::optional<Store> store_;
  uint32_t entries_left_ = 0;  // until it is rebuilt
};

}  // namespace patronus::sim
