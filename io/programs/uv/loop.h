// RAII wrappers for libuv's loop and handles. A handle stays on the heap until libuv has closed it.
#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace patronus::uv {

// The event loop of the process; closed by the destructor.
class Loop {
 public:
  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  void run() { uv_run(&loop_, UV_RUN_DEFAULT); }
  void stop() { uv_stop(&loop_); }
  uv_loop_t* get() { return &loop_; }

 private:
  uv_loop_t loop_{};
};

// A libuv handle with a callback. The destructor closes it.
template <typename T>
class Handle {
 public:
  Handle() : handle_(new Owned) { handle_->raw.data = handle_; }
  ~Handle() {
    if (handle_ == nullptr) return;
    uv_close(reinterpret_cast<uv_handle_t*>(&handle_->raw),
             [](uv_handle_t* raw) { delete static_cast<Owned*>(raw->data); });
  }
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

  T* get() { return &handle_->raw; }
  void on(std::function<void()> callback) { handle_->callback = std::move(callback); }
  static void call(T* raw) { static_cast<Owned*>(raw->data)->callback(); }

 private:
  struct Owned {
    T raw{};
    std::function<void()> callback;
  };
  Owned* handle_;
};

// A timer that calls back on the loop.
class Timer {
 public:
  Timer(uv_loop_t* loop, std::function<void()> callback) {
    uv_timer_init(loop, handle_.get());
    handle_.on(std::move(callback));
  }

  void start(uint64_t after_ms, uint64_t repeat_ms = 0) {
    uv_timer_start(handle_.get(), Handle<uv_timer_t>::call, after_ms, repeat_ms);
  }
  void stop() { uv_timer_stop(handle_.get()); }
  bool is_active() { return uv_is_active(reinterpret_cast<uv_handle_t*>(handle_.get())) != 0; }

 private:
  Handle<uv_timer_t> handle_;
};

// libuv's text for an error code.
std::string error_name(int code);

}  // namespace patronus::uv
