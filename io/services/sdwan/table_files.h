// Sites and policies as files, in CSV and JSON. An exported file can be imported, also into another cluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/state/tables/tables.h"
#include "io/base/json/fields.h"

namespace patronus::api {

// If there are errors, the operation is incomplete. Their `field` names the row and column.
template <typename Op>
struct TableFile {
  Op op;  // without its id
  std::vector<json::FieldError> errors;
  std::vector<std::string> notes;  // what was assumed or ignored
};
// The content decides whether it is CSV or JSON.
[[nodiscard]] TableFile<ImportSitesOp> read_sites_file(std::string_view bytes);
[[nodiscard]] TableFile<ImportPoliciesOp> read_policies_file(std::string_view bytes, const Tables& tables);

// Sorted by name.
[[nodiscard]] std::string sites_file(const Tables& tables, bool as_json);
[[nodiscard]] std::string policies_file(const Tables& tables, bool as_json);

}  // namespace patronus::api
