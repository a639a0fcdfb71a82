// What the model's operations on accounts, second factors and applications share.
#pragma once

#include <cstddef>
#include <string>

#include "sim/model/state.h"

namespace patronus::sim::model {

// accounts.cpp
Json token_item(const std::string& id, const Row& token);
Json listed_token_item(const State& state, const std::string& id);
Response user_response(int status, const std::string& id);
size_t end_sessions(Execution& run, const std::string& user, const std::string& except = {});
Response open_session(Execution& run, const std::string& user);

// personal_tokens.cpp: ends the user's sessions and personal tokens.
void end_logins(Execution& run, const std::string& user);

// usernames.cpp: gives a username to each user who has none, the oldest first.
void name_users(State& state);

// factors.cpp
List factor_kinds(const Json& user);
// For a user whose password an administrator replaces.
Json doubting_passkeys(const State& state, const Json& user);
// For a login with the right password. Refuses it, or uses up what it shows.
void use_second_factor(Execution& run, const std::string& user);

}  // namespace patronus::sim::model
