// Where routes go: the kernel's table, or the operator's program.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

struct PairRoute {
  Network network;
  const DesiredPair* pair = nullptr;  // without a path, a route of an earlier run stays as it is
};

struct RouteBatch {
  std::string site = {};
  std::string site_name = {};
  // A complete batch has all routes and exceptions, and replaces the earlier ones. Any other has only the
  // routes that change their path.
  bool is_complete = false;
  std::vector<PairRoute> routes = {};
  std::vector<Network> exceptions = {};
  // A name of the cluster or of a peer's line is not resolved, so an earlier exception for one address may
  // belong to that name.
  bool keeps_address_exceptions = false;
};

struct BatchResult {
  std::string error = {};  // of the whole batch; then the next one is complete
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
  // True if a complete batch finds and repairs what others have changed.
  [[nodiscard]] virtual bool repairs() const = 0;
};

}  // namespace patronus::ctl::routing
