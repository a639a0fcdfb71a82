// Finds where an application is more open than its administrator probably thinks.
#pragma once

#include <string>
#include <vector>

#include "core/state/state_view.h"
#include "io/contract/cluster/open_access.h"

namespace patronus::api {

// In words, each with its remedy. `application` has this name, or is about to get it.
[[nodiscard]] std::vector<std::string> exposures_of(const StateView& store, const std::string& name,
                                                    const Application& application);

// Those that admit somebody whom their enclosing rule refuses, although no administrator has said so.
[[nodiscard]] std::vector<contract::WiderRule> wider_rules_of(const StateView& store, const std::string& name,
                                                              const Application& application);

}  // namespace patronus::api
