// A load balancer without an agent: for a cluster before version 3, and for a machine without systemd. The
// functions print what they did, and return an exit code or throw Stop.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/protocols/auth/tokens/join_token.h"

namespace patronus::ctl::balancer {

[[nodiscard]] int set_up_unenrolled(const Connection& connection, const auth::JoinToken& token,
                                    const std::string& host, const std::vector<std::string>& names);
// `always`: also if the certificate lasts for long.
[[nodiscard]] int renew_unenrolled(const Connection& connection, bool always);

// HAProxy can't start without such a list.
void require_revocations(const std::string& revocations);

}  // namespace patronus::ctl::balancer
