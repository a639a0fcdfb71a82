// The body of POST /state/{namespace}/batch.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/state/command.h"
#include "io/node/operations/problem.h"

namespace patronus::api {

// Reads a batch; the error lists all mistakes. `compares` receives a description of each comparison, for the
// message that says which one failed.
Checked<BatchOp> read_batch(const std::string& ns, std::string_view body, std::vector<std::string>& compares);

// Why a value can't have this content type; nullopt if it can. The value is served with that type.
[[nodiscard]] std::optional<std::string> content_type_fault(std::string_view content_type);

}  // namespace patronus::api
