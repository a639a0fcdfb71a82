// What a change would delete, or open to others, so that a verb can say so first.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/contract/accounts/tokens.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

using Steps = std::vector<std::string>;  // each as may_go_on() takes it

// Like may_go_on(), with one question for all. True if there are none.
[[nodiscard]] bool may_take_steps(const Cluster& cluster, const Steps& steps);

[[nodiscard]] Steps losses_of_namespace(Cluster& cluster, const contract::Namespace& before,
                                        const contract::Namespace& after);
[[nodiscard]] Steps losses_by_quota(Cluster& cluster, uint64_t quota_bytes);

// They use it by their role, also if it is private.
[[nodiscard]] std::vector<contract::ListedToken> tokens_that_name(Cluster& cluster, const std::string& ns);
// For keys that have come from a server with a password. `names` are their namespaces.
void warn_if_open(Cluster& cluster, const std::vector<std::string>& names);
// For a group that has got users.
void tell_grants_of_group(Cluster& cluster, const std::string& group);

}  // namespace patronus::ctl
