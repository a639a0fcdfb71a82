// The IP addresses of the cluster's hosts. A thread looks names up, so that a silent name server doesn't
// keep the site on a dead line.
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
    bool has_unresolved = false;  // a name has had no address yet
  };
  // Waits for at most a second, and only for a new name. A name keeps its latest addresses also when it no
  // longer has them: connections to them may be open.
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
