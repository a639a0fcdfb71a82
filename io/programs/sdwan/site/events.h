// The agent's timers and its log.
#pragma once

#include <uv.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "io/base/unicode.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/uv/loop.h"

namespace patronus::ctl::agent {

// Logs the text as one line, with control characters escaped. Thread-safe.
inline void log_line(std::string_view text) { print_error(for_terminal(text)); }

class Timer {
 public:
  Timer(uv_loop_t* loop, std::function<void()> act) {
    uv_timer_init(loop, handle_.get());
    handle_.on(std::move(act));
  }
  void start(Duration after, Duration then_every = {}) {
    uv_timer_start(
        handle_.get(), [](uv_timer_t* raw) { uv::Handle<uv_timer_t>::call(raw); },
        static_cast<uint64_t>(std::max<int64_t>(in_ms(after), 0)), static_cast<uint64_t>(in_ms(then_every)));
  }

 private:
  uv::Handle<uv_timer_t> handle_;
};

// Lets another thread make the loop call a function.
class Bell {
 public:
  Bell(uv_loop_t* loop, std::function<void()> act) {
    uv_async_init(loop, handle_.get(), [](uv_async_t* raw) { uv::Handle<uv_async_t>::call(raw); });
    handle_.on(std::move(act));
  }
  void ring() { uv_async_send(handle_.get()); }

 private:
  uv::Handle<uv_async_t> handle_;
};

}  // namespace patronus::ctl::agent
