// The part of the bundled application (the SD-WAN) that needs its own sockets or timers. patronusd.cpp
// registers it.
#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <string>

#include "io/programs/driver/driver.h"

namespace patronus::uv {

class BundledWorker {
 public:
  // What the server provides to the worker. All of it outlives the worker.
  struct Host {
    uv_loop_t* loop;
    Driver& driver;
    std::function<Now()> clock;     // the driver's
    std::function<void()> on_work;  // call it when the driver has new work and must be flushed
  };
  // The worker's name and factory. Both are empty if there is no worker.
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
