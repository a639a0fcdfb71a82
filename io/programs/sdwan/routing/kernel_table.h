// Keeps the routes in a routing table of the agent's own, with one rule for each address family. It runs ip
// of iproute2. Routes and rules are marked with a protocol number, and no others are touched.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/network.h"
#include "core/base/result.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/sdwan/routing/ip_program.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/program_result.h"
#include "io/programs/sdwan/routing/target.h"

namespace patronus::ctl::routing {

// A line's gateway is the next hop. A line with only an interface has the peer's endpoint as the next hop, so
// that a tunnel with many remote ends sends to the selected one. The text says why there is no next hop.
Result<NextHop> next_hop_of(const Network& network, const PathInUse& path,
                            const std::vector<Interface>& interfaces);

class KernelTable final : public RouteTarget {
 public:
  // `ip` is the path of that program.
  KernelTable(RoutingOptions options, std::string ip, RunProgram run)
      : options_(std::move(options)), ip_(std::move(ip), std::move(run)) {}

  BatchResult apply(const RouteBatch& batch) override;
  bool repairs() const override { return !options_.dry_run; }

 private:
  using Hops = std::map<Network, NextHop>;

  Result<> read_family(bool is_v6);
  Result<> set_rule(bool is_v6, BatchResult& result);
  // These add to the result.
  void replace_routes(const Hops& routes, BatchResult& result);
  void remove_others(const RouteBatch& batch, BatchResult& result);
  // Returns the errors by the index of their command.
  std::map<size_t, std::string> run_commands(const std::vector<std::string>& commands, bool is_v6,
                                             BatchResult& result);
  [[nodiscard]] std::string in_own_table() const;

  const RoutingOptions options_;
  const IpProgram ip_;
  // What the kernel has; in a dry run, what it would have.
  Hops present_;
  std::map<bool, std::vector<ListedRule>> rules_;  // by is_v6
  bool has_read_ = false;
};

}  // namespace patronus::ctl::routing
