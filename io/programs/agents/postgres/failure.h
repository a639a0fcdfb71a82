// Why an export can't go on. Every step of a round can fail, and the remedy is always the same: drop the
// transaction, and start again from what the database says. So failures are thrown, and caught in one place.
#pragma once

#include <string>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl::postgres {

struct Failure : Stop {
  // A temporary failure: a retry may succeed, for example after a failover.
  static Failure passing(const std::string& message, int exit_code = kError) {
    return {{exit_code, message}, false};
  }
  // A permanent failure, which the user must fix.
  static Failure lasting(const std::string& message, int exit_code) { return {{exit_code, message}, true}; }

  bool is_lasting = false;
};

}  // namespace patronus::ctl::postgres
