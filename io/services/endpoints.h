// All HTTP operations. Each resource has a file with its own; endpoints.cpp lists those files.
#pragma once

#include <vector>

#include "io/node/operations/operations.h"

namespace patronus::api {

[[nodiscard]] const std::vector<Endpoint>& endpoints();

}  // namespace patronus::api
