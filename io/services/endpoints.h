// All HTTP operations. Each resource has a file with its own; endpoints.cpp lists those files.
#pragma once

#include "io/node/operations/operations.h"

namespace patronus::api {

[[nodiscard]] const Endpoints& endpoints();

}  // namespace patronus::api
