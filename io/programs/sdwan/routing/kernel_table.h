// Installs the routes in the agent's own kernel routing table, with one `ip rule` for each address family.
// The agent recognizes its routes by their table and metric, and touches no others.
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

// Returns the next hop for traffic to `network` over the path, or an error that says why there is none. The
// next hop is the uplink's gateway. If the uplink has only an interface, it is the peer's address, so that a
// multipoint tunnel sends to the selected peer.
Result<NextHop> next_hop_of(const Network& network, const PathInUse& path,
                            const std::vector<Interface>& interfaces);

class KernelTable final : public RouteTarget {
 public:
  // `ip` is the path of the `ip` executable.
  KernelTable(RoutingOptions options, std::string ip, RunProgram run)
      : options_(std::move(options)), ip_(std::move(ip), std::move(run)) {}

  BatchResult apply(const RouteBatch& batch) override;
  bool repairs() const override { return !options_.dry_run; }

 private:
  using Hops = std::map<Network, NextHop>;

  Result<> read_family(bool is_v6);
  Result<> set_rule(bool is_v6, BatchResult& result);
  // Both append their log lines and errors to `result`.
  void replace_routes(const Hops& routes, BatchResult& result);
  void remove_others(const RouteBatch& batch, BatchResult& result);
  // Returns the errors by the index of their command.
  std::map<size_t, std::string> run_commands(const std::vector<std::string>& commands, bool is_v6,
                                             BatchResult& result);
  [[nodiscard]] std::string in_own_table() const;

  const RoutingOptions options_;
  const IpProgram ip_;
  // The routes that are installed; in a dry run, the routes that would be installed.
  Hops present_;
  std::map<bool, std::vector<ListedRule>> rules_;  // by is_v6
  bool has_read_ = false;
};

}  // namespace patronus::ctl::routing
