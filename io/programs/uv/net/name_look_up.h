// Resolves a name to all its addresses with the system's resolver (/etc/hosts, DNS, as in nsswitch.conf).
// Each look-up has a thread of its own: it can't be cancelled, and in libuv's pool two that get no answer
// would block all others. There is no cache.
#pragma once

#include <uv.h>

#include <functional>
#include <memory>

#include "io/base/values/address.h"
#include "io/programs/uv/loop.h"

namespace patronus::uv {

class NameLookUp {
 public:
  // `on_answer` is called from the loop, never from within ask().
  NameLookUp(uv_loop_t* loop, std::function<void(NameAnswer&&)> on_answer);
  // A running look-up continues, but nothing waits for it.
  ~NameLookUp();
  NameLookUp(const NameLookUp&) = delete;
  NameLookUp& operator=(const NameLookUp&) = delete;

  // Only one look-up at a time.
  void ask(const Address& name);
  bool is_asking() const { return is_asking_; }

 private:
  struct Mailbox;

  void take_answer();

  std::function<void(NameAnswer&&)> on_answer_;
  Handle<uv_async_t> answered_;
  std::shared_ptr<Mailbox> mailbox_;  // shared with the thread
  bool is_asking_ = false;
};

}  // namespace patronus::uv
