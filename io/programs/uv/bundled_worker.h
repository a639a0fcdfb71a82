// The part of the bundled application that has sockets or timers of its own. patronusd.cpp registers it.
#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <string>

#include "io/programs/driver/driver.h"

namespace patronus::uv {

class BundledWorker {
 public:
  // All of it outlives the worker.
  struct Host {
    uv_loop_t* loop;
    Driver& driver;
    std::function<Now()> clock;     // the driver's
    std::function<void()> on_work;  // call it when the driver has new work and must be flushed
  };
  // Both are empty if there is none.
  struct Kind {
    std::string name;  // Boot::worker
    std::function<std::unique_ptr<BundledWorker>(Host, const LiveSettings&)> make;
  };

  virtual ~BundledWorker() = default;
  // Called after the driver has started.
  virtual void start() {}
  virtual void settings_changed(const LiveSettings&) {}
  virtual void secrets_changed() {}
};

}  // namespace patronus::uv
