// Finds out what a change would delete, or expose to other users, so that a command can warn before it acts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/contract/accounts/tokens.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

using Steps = std::vector<std::string>;  // phrases for may_go_on(), such as "remove node a"

// Asks for a single confirmation of all steps. Returns true if the user agrees, or if there are no steps.
[[nodiscard]] bool may_take_steps(const Cluster& cluster, const Steps& steps);

// These list the harmful effects, such as evictions, of new namespace settings and of a new cluster quota.
[[nodiscard]] Steps losses_of_namespace(Cluster& cluster, const contract::Namespace& before,
                                        const contract::Namespace& after);
[[nodiscard]] Steps losses_by_quota(Cluster& cluster, uint64_t quota_bytes);

// The API tokens that are scoped to the namespace. Their role gives them access even if the namespace is
// private.
[[nodiscard]] std::vector<contract::ListedToken> tokens_that_name(Cluster& cluster, const std::string& ns);
// Warns if all viewers can read keys in the namespaces `names`. Call it after an import, since the source
// server may have required a password.
void warn_if_open(Cluster& cluster, const std::vector<std::string>& names);
// Prints a warning for each namespace grant of the group. Call it when users are added to the group.
void print_grants_of_group(Cluster& cluster, const std::string& group);

}  // namespace patronus::ctl
