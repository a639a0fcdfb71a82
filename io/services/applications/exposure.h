// Finds where an application is more open than its administrator probably thinks.
#pragma once

#include <string>
#include <vector>

#include "core/state/state_view.h"
#include "io/contract/cluster/open_access.h"

namespace patronus::api {

// Returns one warning per finding, including how to fix it. The application need not be stored yet.
[[nodiscard]] std::vector<std::string> exposures_of(const StateView& store, const std::string& name,
                                                    const Application& application);

// The login rules that admit somebody whom the rule for a parent path refuses, unless an administrator has
// confirmed that with --widen.
[[nodiscard]] std::vector<contract::WiderRule> wider_rules_of(const StateView& store, const std::string& name,
                                                              const Application& application);

}  // namespace patronus::api
