#include "io/programs/uv/watchdog.h"

#include <chrono>

namespace patronus::uv {

Watchdog::Watchdog(Duration timeout, std::function<void()> bark)
    : timeout_(timeout), bark_(std::move(bark)), worker_([] {}, [this] { watch(); }) {}

void Watchdog::watch() {
  uint64_t last = pats_.load(std::memory_order_relaxed);
  int silent_checks = 0;
  while (worker_.wait_until(std::chrono::steady_clock::now() + timeout_ / kChecks,
                            [](std::monostate) { return false; })) {
    const uint64_t now = pats_.load(std::memory_order_relaxed);
    const bool is_silent = now == last && !resting_.load(std::memory_order_relaxed);
    silent_checks = is_silent ? silent_checks + 1 : 0;
    last = now;
    if (silent_checks >= kChecks) {
      bark_();
      return;
    }
  }
}

}  // namespace patronus::uv
