// Limits how much of something scarce one user may take: at most as much as is left for the others (dynamic
// thresholds: Choudhury and Hahne, 1998). A single user can take half, and however many users are at their
// limit, another one still finds room.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "core/base/limits.h"

namespace patronus {

class Shares {
 public:
  // What `take()` takes is at least `least`.
  explicit Shares(size_t most, size_t least = 1) : most_(most), least_(least) {}

  [[nodiscard]] bool has_room(const std::string& user, size_t amount) const;
  // Returns what was taken, to pass to give_back() later; 0 if there is no room for this user.
  [[nodiscard]] size_t take(const std::string& user, size_t amount);
  void give_back(const std::string& user, size_t taken);
  [[nodiscard]] size_t taken() const { return taken_; }
  void set_most(size_t most) { most_ = most; }

 private:
  size_t most_;
  const size_t least_;
  size_t taken_ = 0;
  std::map<std::string, size_t> by_user_;
};

// The bytes of pending writes. Small writes count more, so that this also limits their number.
class WriteShares : public Shares {
 public:
  explicit WriteShares(size_t bytes_max = limits::kPendingWriteBytesMax)
      : Shares(bytes_max, limits::kPendingWriteBytesMax / limits::kWritesInFlightMax) {}
};

}  // namespace patronus
