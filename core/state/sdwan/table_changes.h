// Describes changes of sites and policies, for previews and the audit log. The audit log is part of the
// replicated state, so changing these texts needs a new protocol version.
#pragma once

#include <string>

#include "core/state/sdwan/tables.h"

namespace patronus {

// Such as "removes the line 192.0.2.1:7700 (lte, cost 2); policies that lose a path: voice".
[[nodiscard]] std::string describe_change(const Tables& tables, const Site& before, const SiteContent& after);
[[nodiscard]] std::string describe_change(const Tables& tables, const Policy& before,
                                          const PolicyFields& after);

}  // namespace patronus
