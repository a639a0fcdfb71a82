// The API's description in OpenAPI 3.1, derived from the table of operations.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>

#include "io/node/operations/operation.h"
#include "io/node/operations/operations.h"

namespace patronus::api {

[[nodiscard]] std::string openapi_document(std::span<const Endpoint> endpoints, std::string_view version);

// The statuses of the errors that an operation may return.
[[nodiscard]] std::set<int> errors_of(const Operation& operation);

}  // namespace patronus::api
