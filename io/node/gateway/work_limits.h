// Limits each application to the percentage of this node's CPU time that an administrator has set. Work is
// charged after it is done. The application's next requests then wait until its average is within the limit
// (the generic cell rate algorithm).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/base/work.h"

namespace patronus {

class WorkLimits {
 public:
  // An idle application may use its percentage of this much time in one burst.
  static constexpr Duration kBurst = std::chrono::seconds(1);
  // The longest wait, so that one large request doesn't block its application for minutes.
  static constexpr Duration kDebtMax = std::chrono::seconds(30);

  void charge(std::string_view application, Work work, uint64_t percent, Instant now);
  // The earliest time at which the application's next request may start.
  [[nodiscard]] Instant ready_at(std::string_view application) const {
    const auto at = ready_at_.find(application);
    return at == ready_at_.end() ? Instant() : at->second;
  }
  // Call it when the application's limit was removed.
  void forget(std::string_view application);
  [[nodiscard]] bool empty() const { return ready_at_.empty(); }

 private:
  std::map<std::string, Instant, std::less<>> ready_at_;
};

}  // namespace patronus
