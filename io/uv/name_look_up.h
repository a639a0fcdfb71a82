// Resolves a name to all its addresses with the system's resolver (/etc/hosts, DNS, as in nsswitch.conf), on
// a thread of libuv's pool. There is no cache.
#pragma once

#include <uv.h>

#include <functional>
#include <memory>

#include "io/config/address.h"
#include "io/uv/loop.h"

namespace patronus::uv {

class NameLookUp {
 public:
  // `on_answer` is called from the loop, never from within ask().
  NameLookUp(uv_loop_t* loop, std::function<void(NameAnswer&&)> on_answer);
  // A running look-up continues, but its result is ignored.
  ~NameLookUp();
  NameLookUp(const NameLookUp&) = delete;
  NameLookUp& operator=(const NameLookUp&) = delete;

  // Only one look-up at a time.
  void ask(const Address& name);
  bool is_asking() const { return asking_ != nullptr; }

 private:
  struct Asking;

  uv_loop_t* loop_;
  std::function<void(NameAnswer&&)> on_answer_;
  Asking* asking_ = nullptr;
  std::unique_ptr<Handle<uv_timer_t>> refused_;  // reports look-ups that couldn't be started
  NameAnswer refusal_;
};

}  // namespace patronus::uv
