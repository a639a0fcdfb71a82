// Makes the routes of a site's machine follow its policies (README.md). The work is done on threads of its
// own, so no call waits for the kernel, a name server or the operator's program.
#pragma once

#include <functional>
#include <memory>

#include "core/base/result.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/outcome.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

class Router {
 public:
  // `options` are checked(). Another thread calls `notify` when take_progress() has something; it must not
  // block. Routes of an earlier run stay untouched until the first follow(), unless the options no longer use
  // the kernel's table: then they are removed.
  Router(RoutingOptions options, std::function<void()> notify);
  // Leaves the routes in place.
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  // Replaces the whole desired state, at a cost proportional to its size. Only routes that differ are
  // changed.
  void follow(Wanted desired);
  // Changes the path of one pair of the latest follow(), at a cost proportional to that pair's networks.
  void switch_path(const PairKey& pair, PathInUse path);

  [[nodiscard]] RouterProgress take_progress();

 private:
  class Threads;
  std::unique_ptr<Threads> threads_;
};

// Removes the routes, rules and tunnels that a Router with these options has created. Blocks until it is
// done. Used when the machine leaves its site or the options change.
Result<> remove_routes(const RoutingOptions& options);

}  // namespace patronus::ctl::routing
