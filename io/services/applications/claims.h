// Which names and namespaces an application may take.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/state/rights/application.h"
#include "core/state/state_view.h"
#include "io/node/operations/problem.h"

namespace patronus::api {

// Why a new application can't have this name; nullopt if it can.
[[nodiscard]] std::optional<std::string> application_name_error(const std::string& name);

enum class Claim : uint8_t {
  kUnused,  // the application's new namespaces must have no keys, settings or tokens
  kInUse,   // the namespaces may be in use, unless another application owns them
};

// Checks the namespaces that the application doesn't own yet.
[[nodiscard]] std::optional<Problem> check_namespaces(const StateView& store, const std::string& name,
                                                      const Application& application, Claim claim);

}  // namespace patronus::api
