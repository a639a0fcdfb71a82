// Keeps applications to the part of this node's time that an administrator has given them. Work is charged
// when it is done, and the application's next requests wait until so much time has passed that the work is
// within its part (the generic cell rate algorithm).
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
  // An application that was idle may use its part of this much time at once.
  static constexpr Duration kBurst = std::chrono::seconds(1);
  // More is forgiven, so that one large request doesn't stop its application for minutes.
  static constexpr Duration kDebtMax = std::chrono::seconds(30);

  void charge(std::string_view application, Work work, uint64_t percent, Instant now);
  // From when on its requests may begin.
  [[nodiscard]] Instant ready_at(std::string_view application) const {
    const auto at = ready_at_.find(application);
    return at == ready_at_.end() ? Instant() : at->second;
  }
  // For one that has no limit any more.
  void forget(std::string_view application);
  [[nodiscard]] bool empty() const { return ready_at_.empty(); }

 private:
  std::map<std::string, Instant, std::less<>> ready_at_;
};

}  // namespace patronus
