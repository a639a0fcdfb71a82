#include "core/raft/log_space.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/raft/limits.h"

namespace patronus {

std::string_view log_space_name(LogSpace room) {
  static constexpr std::string_view kNames[] = {"", "none", "low", "unknown", "plenty"};
  return kNames[static_cast<size_t>(room)];
}

LogReserve log_reserve(size_t segment_bytes) {
  return {std::min(limits::kLogMarginBytes, segment_bytes / limits::kLogMarginShare),
          std::min(limits::kLogReserveBytes, segment_bytes / limits::kLogReserveShare)};
}

LogSpace FreeLogSpace::level() const {
  if (!left_) return LogSpace::kPlenty;
  return *left_ < reserve_.margin ? LogSpace::kNone : LogSpace::kLow;
}

}  // namespace patronus
