// The agent's log, and how other threads wake its loop.
#pragma once

#include <uv.h>

#include <functional>
#include <string_view>
#include <utility>

#include "io/base/unicode.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/uv/loop.h"

namespace patronus::ctl::agent {

// Logs the text as one line, with control characters escaped. Thread-safe.
inline void log_line(std::string_view text) { print_error(for_terminal(text)); }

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
