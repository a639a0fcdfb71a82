// Finds users and tokens by what people call them.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// The id of a user who is named by id or email address. Throws Stop.
[[nodiscard]] std::string user_id(Cluster& cluster, const std::string& user);
// The id of a token that is named by id, or by a name that no other token has. Throws Stop.
[[nodiscard]] std::string token_id(Cluster& cluster, const std::string& token);

}  // namespace patronus::ctl
