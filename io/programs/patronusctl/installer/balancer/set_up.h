// Enrols this machine as a load balancer, and starts its services. The functions throw Stop.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/protocols/auth/tokens/join_token.h"

namespace patronus::ctl::balancer {

// For patronusd.conf of a node that has a load balancer beside it.
inline constexpr const char* kNodeSettings =
    "# While the cluster serves Redis clients, HAProxy on this machine has their port, and the node this "
    "one.\n"
    "PATRONUS_REDIS_OWN_PORT=16379\n";

// The names and addresses of a load balancer, from the command line. Each may be empty.
struct Front {
  std::string host = {};  // the public host name that clients use
  std::vector<std::string> names = {};
  std::string virtual_address = {};
  std::string address = {};  // of this machine
  std::string name = {};     // of this load balancer
};

// Validates the names and addresses. Like all check_ functions here, it changes nothing.
void check_front(const Front& front);
// Fails if another machine has the virtual IP address, unless that is a load balancer of the cluster whose
// authority has this fingerprint. `root` may be empty.
void check_address_is_free(const Front& front, const std::string& root);
// The fingerprint of the first certificate in a file; empty if there is none.
[[nodiscard]] std::string root_in(const std::string& path);
void check_programs(bool with_keepalived);
// Fails if a port that HAProxy needs is in use.
Result<> check_ports();
// The address of this machine in the network of the virtual address, or else the one from which it reaches
// the endpoints; empty if there is none.
[[nodiscard]] std::string address_for(const Front& front, const std::vector<std::string>& endpoints);

// These enrol the machine, and wait until HAProxy serves requests. They return the files that they have
// written.
[[nodiscard]] Rows enrol_with_token(Front front, const auth::JoinToken& token, Duration timeout);
// Authenticates with the cluster secret of the node on this machine, which must be running.
[[nodiscard]] Rows enrol_beside_node(Front front, const std::string& config_file, Duration timeout);

}  // namespace patronus::ctl::balancer
