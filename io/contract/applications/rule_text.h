// Describes a login rule in English, for users.
#pragma once

#include <string>

#include "io/contract/applications/applications.h"

namespace patronus::api {

// Such as "only GET or HEAD, from 10.0.0.0/8"; empty if the rule has no conditions.
[[nodiscard]] std::string conditions_text(const contract::LoginRule& rule);
// Such as "users in the group staff, with a second factor".
[[nodiscard]] std::string who_may_open(const contract::LoginRule& rule);

}  // namespace patronus::api
