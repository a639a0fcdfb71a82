// What the recorder of events learns from the leader.
#pragma once

#include "core/base/time.h"
#include "io/services/cluster/service.h"
#include "io/services/events/survey.h"

namespace patronus::api {

// It refers to `node`.
[[nodiscard]] events::Scanner scanner_of(const ClusterService& node, Now now);

}  // namespace patronus::api
