// Finds users and tokens by what people call them, and takes their passwords.
#pragma once

#include <string>
#include <variant>

#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Throws Stop if none was typed.
[[nodiscard]] std::string password_in(const std::variant<Typed, std::string>& typed);

// The id of a user who is named by id or email address. Throws Stop.
[[nodiscard]] std::string user_id(Cluster& cluster, const std::string& user);
// The same for a token that is named by id, or by a name that no other token has.
[[nodiscard]] std::string token_id(Cluster& cluster, const std::string& token);

}  // namespace patronus::ctl
