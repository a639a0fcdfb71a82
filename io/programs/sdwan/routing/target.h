// A RouteTarget installs routes: it is the kernel's table or the operator's route program. An exception is a
// network whose traffic must not be rerouted (layout.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

struct PairRoute {
  Network network;
  const DesiredPair* pair = nullptr;  // if the pair has no path, its existing route stays
};

struct RouteBatch {
  std::string site = {};
  std::string site_name = {};
  // A complete batch has all routes and exceptions, and replaces the earlier ones. Any other has only the
  // routes that change their path.
  bool is_complete = false;
  std::vector<PairRoute> routes = {};
  std::vector<Network> exceptions = {};
  // If true, existing exceptions for single addresses stay. It is set while a host name of the cluster or of
  // a peer is unresolved, because such an exception may belong to that name.
  bool keeps_address_exceptions = false;
};

struct BatchResult {
  std::string error = {};  // set if the whole batch failed; the next batch is then complete
  std::map<Network, std::string> route_errors = {};
  std::vector<std::string> log = {};
};

class RouteTarget {
 public:
  RouteTarget() = default;
  virtual ~RouteTarget() = default;
  RouteTarget(const RouteTarget&) = delete;
  RouteTarget& operator=(const RouteTarget&) = delete;

  virtual BatchResult apply(const RouteBatch& batch) = 0;
  // True if a complete batch also repairs routes that other programs have changed or deleted.
  [[nodiscard]] virtual bool repairs() const = 0;
};

}  // namespace patronus::ctl::routing
