// Why an export can't go on. Every step of a round can fail, and the remedy is always the same: drop the
// transaction, and start again from what the database says. So failures are thrown, and caught in one place.
#pragma once

#include <stdexcept>
#include <string>

#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl::postgres {

class Failure : public std::runtime_error {
 public:
  // Another attempt may succeed, for example after a failover.
  static Failure passing(const std::string& message, int exit_code = kError) {
    return {message, exit_code, false};
  }
  // Only a person can help.
  static Failure lasting(const std::string& message, int exit_code) { return {message, exit_code, true}; }

  int exit_code() const { return exit_code_; }
  bool is_lasting() const { return is_lasting_; }

 private:
  Failure(const std::string& message, int exit_code, bool is_lasting)
      : std::runtime_error(message), exit_code_(exit_code), is_lasting_(is_lasting) {}

  int exit_code_;
  bool is_lasting_;
};

}  // namespace patronus::ctl::postgres
