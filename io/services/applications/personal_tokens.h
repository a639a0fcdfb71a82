// The API representation of a user's personal tokens.
#pragma once

#include <vector>

#include "core/state/state_view.h"
#include "io/contract/accounts/personal_tokens.h"

namespace patronus::api {

[[nodiscard]] std::vector<contract::PersonalToken> personal_tokens_body(const User& user,
                                                                        const Registry& registry);

}  // namespace patronus::api
