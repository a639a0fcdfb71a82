// Access that closes by itself, from cluster version 5 on: programs' namespaces are private, and tokens and
// grants follow their creator and group (deploy/docs/reference/accounts.md, namespaces.md).
//
// A token's `role` is the one in effect. While it is capped it has a `full_role`, and its creator's role as
// `cap`, or "disabled".
#pragma once

#include <string>

#include "sim/model/state.h"

namespace patronus::sim::model {

// What the upgrade does.
void close_access(Execution& run);

// Null if none covers the namespace.
const Closure* closure_of(const State& state, const std::string& space);
void keep_closed(State& state, const std::string& name, Closure closure);
// True if a namespace's own settings say nothing but whether it is private.
bool is_bare(const Json& settings);
void close_namespaces_of(Execution& run, const std::string& new_token);
void drop_grants_of(Execution& run, const std::string& group);

bool is_limited(const Json& token);
bool is_capped(const Json& token);
bool is_administrator(const State& state, const std::string& id);
// The user on whose behalf a user or token acts.
std::string user_behind(const State& state, std::string id);
// Checks the log's word for the creator of a new token, and returns it.
std::string creator_of_new_token(const Execution& run);
// After the user's role has changed, or whether the user is disabled.
void cap_tokens_of(State& state, const std::string& user);
// The caller answers for the token from now on.
void take_over(Execution& run, Json& token, bool is_confirmed);
void take_over_tokens_of(Execution& run, const std::string& user);
// Also those that these tokens have created.
void revoke_tokens_of(State& state, const std::string& user, bool spares_programs);

}  // namespace patronus::sim::model
