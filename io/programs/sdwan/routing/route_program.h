// Hands routes to a program of the operator's, as JSON on its standard input
// (deploy/docs/reference/site-agent.md).
#pragma once

#include <utility>

#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/program_result.h"
#include "io/programs/sdwan/routing/target.h"

namespace patronus::ctl::routing {

class RouteProgram final : public RouteTarget {
 public:
  RouteProgram(RoutingOptions options, RunProgram run) : options_(std::move(options)), run_(std::move(run)) {}

  BatchResult apply(const RouteBatch& batch) override;
  bool repairs() const override { return false; }

 private:
  const RoutingOptions options_;
  const RunProgram run_;
};

}  // namespace patronus::ctl::routing
