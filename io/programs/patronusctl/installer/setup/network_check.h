// What patronusctl setup finds out about the network before it joins a cluster.
#pragma once

#include <string>

#include "core/base/time.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/protocols/auth/tokens/join_token.h"

namespace patronus::ctl {

// What the firewalls of all machines must allow, as lines for people.
[[nodiscard]] std::string firewall_rules(const NodeSpot& spot, bool has_balancer);

// Tests the ports between this machine and each running node in both directions, and compares the clocks.
// Prints a warning for each problem. With `must_connect`, it throws Stop if the new node could talk to no
// other.
void check_network(const auth::JoinToken& token, const NodeSpot& spot, bool must_connect, Duration timeout);

}  // namespace patronus::ctl
