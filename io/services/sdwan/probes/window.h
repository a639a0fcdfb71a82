// The last results of one target's probes, and the values computed from them: round-trip time, jitter, loss.
// Integers only, so that the same results always give the same values.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {

class ProbeWindow {
 public:
  // Adds a result, in the order in which they become known. A time of 0 counts as 1 us; the maximum is 71
  // minutes.
  void answered(uint64_t rtt_us);
  void lost();
  // Drops all results except the latest `count`, which must be at least 1.
  void keep_latest(size_t count);
  // Drops all results.
  void forget();
  // Count answers that changed nothing: late ones and repeated ones.
  void late() { ++late_; }
  void duplicate() { ++duplicates_; }

  // The number of results, at most kProbeWindow.
  size_t size() const { return size_; }
  bool is_full() const { return size_ == limits::kProbeWindow; }
  // Whether it was ever full, even if results were dropped since.
  bool was_full() const { return was_full_; }
  size_t answers() const { return answers_; }

  // As in RFC 6298, section 2: a new time has a weight of 1/8. 0 if no probe in the window was answered.
  uint32_t smoothed_us() const { return answers_ == 0 ? 0 : static_cast<uint32_t>(smoothed_x8_ / 8); }
  // The time of the latest answer.
  uint32_t latest_us() const { return last_us_; }
  // As in RFC 3550, section 6.4.1, with round-trip times instead of transit times: the difference between
  // consecutive answers has a weight of 1/16.
  uint32_t jitter_us() const { return answers_ == 0 ? 0 : static_cast<uint32_t>(jitter_x16_ / 16); }
  // Lost probes in parts per million; 0 if the window is empty.
  uint32_t loss_ppm() const;
  // The nearest-rank percentile of the answers in the window; `percent` is 1 to 100. 0 if there are none.
  uint32_t percentile_us(uint32_t percent) const;

  uint64_t late_answers() const { return late_; }
  uint64_t duplicate_answers() const { return duplicates_; }

 private:
  void put(uint32_t outcome);

  std::array<uint32_t, limits::kProbeWindow> outcomes_{};  // in us; 0: lost
  size_t next_ = 0;
  size_t size_ = 0;
  size_t answers_ = 0;
  bool was_full_ = false;
  uint64_t smoothed_x8_ = 0;
  uint64_t jitter_x16_ = 0;
  uint32_t last_us_ = 0;  // 0: there is no previous answer to compare with
  uint64_t late_ = 0;
  uint64_t duplicates_ = 0;
};

}  // namespace patronus::sdwan
