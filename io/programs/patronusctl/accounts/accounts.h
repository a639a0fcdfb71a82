// Finds users and tokens by what people call them, and the other way round.
#pragma once

#include <map>
#include <string>
#include <variant>

#include "io/base/json/value.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// All items of a paged list. After an error, which is printed, an exit code.
[[nodiscard]] std::variant<picojson::array, int> all_items(Cluster& cluster, const std::string& path);

// Throws Stop if none was typed.
[[nodiscard]] std::string password_in(const std::variant<Typed, std::string>& typed);

// The id of a user who is named by id or email address. Throws Stop.
[[nodiscard]] std::string user_id(Cluster& cluster, const std::string& user);
// The same for a token that is named by id, or by a name that no other token has.
[[nodiscard]] std::string token_id(Cluster& cluster, const std::string& token);
[[nodiscard]] std::variant<std::string, int> id_of_user(Cluster& cluster, const std::string& user);
[[nodiscard]] std::variant<std::string, int> id_of_token(Cluster& cluster, const std::string& token);

// A member of each item of such a list, by the item's id. An exit code on an error.
using NamesById = std::map<std::string, std::string>;
[[nodiscard]] std::variant<NamesById, int> names_by_id(Cluster& cluster, const std::string& path,
                                                       const std::string& member);

// The texts in an array, separated by commas; "-" if there are none.
[[nodiscard]] std::string comma_list(const picojson::array& texts);

}  // namespace patronus::ctl
