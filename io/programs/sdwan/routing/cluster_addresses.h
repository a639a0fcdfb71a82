// Resolves the host names of the cluster's nodes. The lookups run on a separate thread, so that an
// unreachable name server doesn't delay a failover.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "io/base/worker.h"

namespace patronus::ctl::routing {

class ClusterAddresses {
 public:
  struct Found {
    std::vector<Network> addresses;
    bool has_unresolved = false;  // at least one name has never been resolved
  };
  // Returns the IP addresses of the hosts. Blocks for at most a second, and only if a name is new. The result
  // includes recent addresses that DNS no longer returns, because connections to them may still be open.
  [[nodiscard]] Found of(const std::vector<std::string>& hosts);

 private:
  struct Shared {
    std::map<std::string, std::vector<Network>> names;  // the latest address is last
    bool has_new_name = false;
    bool is_looking_up = false;
  };

  void look_up_names();

  Worker<Shared> worker_{[] {}, [this] { look_up_names(); }};
};

}  // namespace patronus::ctl::routing
