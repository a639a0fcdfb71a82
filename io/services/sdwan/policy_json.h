// The fields of a policy as JSON, for its routes and for files.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/tables/table_ops.h"
#include "core/state/tables/tables.h"
#include "io/base/json/fields.h"
#include "io/contract/sdwan/policies.h"

namespace patronus::api {

[[nodiscard]] std::string_view preference_text(PathPreference prefer);
[[nodiscard]] std::optional<PathPreference> preference_of(std::string_view text);

// The sites are as the text names them, in at most so many bytes.
[[nodiscard]] ImportedPolicy read_policy_fields(json::Fields& in, size_t site_bytes_max);
// With the default value for each field that isn't given.
[[nodiscard]] PolicyFields with_defaults(const ImportedPolicy& policy);

[[nodiscard]] contract::WantedPolicy policy_body(const PolicyFields& fields, std::string_view source,
                                                 std::string_view destination);
[[nodiscard]] contract::PolicyView view_of(const Tables& tables, const Policy& policy);

}  // namespace patronus::api
