// Lets the simulator's thread wait for production's threads, which write the real files
// (sim/world/files/files.h). How long that takes has no influence on the simulated world.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim {

// Production checks a checkpoint store in a child process. For a moment the child has all open files of this
// process, and with them the locks of other worlds' directories. So hold this while a directory is opened.
inline std::mutex opening_files;

class Bell {
 public:
  // For production's `notify`. The bell must outlive the object that calls it.
  [[nodiscard]] std::function<void()> rope() {
    return [this] {
      const std::lock_guard lock(mutex_);
      ++rings_;
      wakeup_.notify_one();
    };
  }

  // Calls `take` now and after each ring until it returns a value. `what` names what is waited for.
  template <typename Take>
  auto wait_for(const char* what, const Take& take) {
    const auto limit = std::chrono::steady_clock::now() + kOnlyAHang;
    while (true) {
      const uint64_t heard = rings();
      if (auto taken = take()) return std::move(*taken);
      std::unique_lock lock(mutex_);
      if (!wakeup_.wait_until(lock, limit, [&] { return rings_ != heard; })) give_up(what);
    }
  }
  // For conditions that production doesn't report.
  template <typename Holds>
  static void wait_until(const char* what, const Holds& holds) {
    const auto limit = std::chrono::steady_clock::now() + kOnlyAHang;
    while (!holds()) {
      if (std::chrono::steady_clock::now() >= limit) give_up(what);
      std::this_thread::sleep_for(std::chrono::microseconds(50));
    }
  }

 private:
  // A process that gets next to no processor time is slow, not hanging.
  static constexpr std::chrono::minutes kOnlyAHang{5};

  [[noreturn]] static void give_up(const char* what) {
    throw Violation("files", std::string("production's threads never come to ") + what);
  }
  uint64_t rings() {
    const std::lock_guard lock(mutex_);
    return rings_;
  }

  std::mutex mutex_;
  std::condition_variable wakeup_;
  uint64_t rings_ = 0;
};

}  // namespace patronus::sim
