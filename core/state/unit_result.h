// The result of a Redis command or transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace patronus::redis {

// A blocking command has found nothing.
struct Wait {
  std::vector<std::string> keys;
  int64_t timeout_ms = 0;  // 0: for ever
  Blob again = {};         // the command to repeat, if it is another one

  friend bool operator==(const Wait&, const Wait&) = default;
};

struct UnitResult {
  std::string reply;  // with `wait`, for when the time is over
  std::optional<Wait> wait = {};
  bool is_held = false;       // the popped elements return unless the node confirms their delivery
  bool lacks_holder = false;  // the Waiter's has ended, so nothing was done

  friend bool operator==(const UnitResult&, const UnitResult&) = default;
};

}  // namespace patronus::redis
