// What follows from the applications for namespaces and tokens (deploy/docs/reference/applications.md). An
// application's fields are its settings, with an `etcd_namespace` that may be empty.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/model/state.h"

namespace patronus::sim::model {

inline constexpr int64_t kUnlimited = INT64_MAX / 2;

// Those among kSpaces, in ascending order.
std::vector<std::string> owned_spaces(const std::string& name, const Json& application);
// The name of an application; empty if there is none. That of a token may consist only of tokens.
std::string owner_of(const State& state, const std::string& space);
std::string application_of(const State& state, const Row& token);

// True if the namespace counts in a quota of its application.
bool shares_quota(const State& state, const std::string& space);
// For the settings of an application, or a namespace's own.
int64_t quota_of(const Json& settings, const Rules& rules);
int64_t own_quota(const State& state, const std::string& space, const Rules& rules);

struct Budget {
  std::vector<std::string> spaces;
  int64_t quota = 0;
};
// One for each quota that is in effect.
std::vector<Budget> budgets_of(const State& state, const Rules& rules);

}  // namespace patronus::sim::model
