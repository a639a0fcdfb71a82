// A load balancer without an agent, for a machine without systemd. Its certificate is its credential. The
// functions print what they did, and return an exit code or throw Stop.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/protocols/auth/tokens/join_token.h"

namespace patronus::ctl::balancer {

[[nodiscard]] int set_up_unenrolled(const Connection& connection, const auth::JoinToken& token,
                                    const std::string& host, const std::vector<std::string>& names);
// Updates HAProxy's files, and renews the certificate if it expires soon or if `always` is true.
[[nodiscard]] int renew_unenrolled(const Connection& connection, bool always);

}  // namespace patronus::ctl::balancer
