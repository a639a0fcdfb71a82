// Ends the process if its event loop hangs, so that the node doesn't look alive. The loop calls pat(), and a
// separate thread checks that. The thread counts its own wake-ups and reads no clock, so a process that was
// suspended and continued doesn't count as hanging.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <variant>

#include "core/base/time.h"
#include "io/base/worker.h"

namespace patronus::uv {

class Watchdog {
 public:
  // `bark` is called on the watchdog's thread after the loop was silent for `timeout`. In production it
  // doesn't return.
  Watchdog(Duration timeout, std::function<void()> bark);

  // Stops the checks, when the loop has ended.
  void rest() { resting_.store(true, std::memory_order_relaxed); }
  void pat() { pats_.fetch_add(1, std::memory_order_relaxed); }

 private:
  static constexpr int kChecks = 10;

  void watch();

  const Duration timeout_;
  const std::function<void()> bark_;
  std::atomic<uint64_t> pats_{0};
  std::atomic<bool> resting_{false};
  Worker<std::monostate> worker_;  // last, since its thread uses all other members
};

}  // namespace patronus::uv
