// How much space a node's disk has left for its log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace patronus {

// In ascending order: a node with a higher value is the better leader.
enum class LogSpace : uint8_t {
  kNone = 1,     // the disk is full, and the rest is reserved for terms and votes
  kLow = 2,      // the disk is full: there is no space for another segment
  kUnknown = 3,  // the node hasn't reported it yet
  kPlenty = 4    // the disk isn't full
};
std::string_view log_space_name(LogSpace room);

// How much of the last segment is reserved once the disk is full (see limits.h).
struct LogReserve {
  size_t margin = 0;   // with less left, a leader accepts no more writes
  size_t reserve = 0;  // with less left, a follower accepts no more entries
};
[[nodiscard]] LogReserve log_reserve(size_t segment_bytes);

class FreeLogSpace {
 public:
  explicit FreeLogSpace(const LogReserve& reserve) : reserve_(reserve) {}

  // `left`: bytes that the log can still take if its disk is full; nullopt if it isn't full.
  void set(std::optional<size_t> left) { left_ = left; }
  // Counts a write until the next set(), since one event can cause many.
  void use(size_t bytes) {
    if (left_) *left_ -= std::min(*left_, bytes);
  }
  LogSpace level() const;
  // True if a follower may accept entries of this size.
  bool fits(size_t bytes) const { return !left_ || reserve_.reserve + bytes <= *left_; }

 private:
  LogReserve reserve_;
  std::optional<size_t> left_;
};

}  // namespace patronus
