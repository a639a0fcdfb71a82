// Finds access that an administrator should close or confirm.
#pragma once

#include <optional>

#include "core/state/state_view.h"
#include "io/contract/cluster/open_access.h"
#include "io/services/bundling/service.h"

namespace patronus::api {

// At most limits::kNamespacesInStatusMax of each kind; nullopt if there is none.
[[nodiscard]] std::optional<contract::OpenAccess> open_access_in(const StateView& store,
                                                                 const BundledService& bundled);

}  // namespace patronus::api
