// Limits the log lines about failed connections: a port scanner must not fill the log, but a single failure
// must be visible.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"

namespace patronus::tls {

class Complaints {
 public:
  // Returns the line to log, or nullopt. Each text is logged once a minute, and all texts together at a
  // limited rate. The line includes the number of lines that were suppressed before it.
  [[nodiscard]] std::optional<std::string> admit(const std::string& text, Instant now);

 private:
  void forget_old(Instant now);

  std::map<std::string, Instant> said_;  // when each text was logged last
  size_t tokens_ = kBurst;
  Instant refilled_at_;
  uint64_t held_back_ = 0;

  static constexpr size_t kBurst = 20;
};

}  // namespace patronus::tls
