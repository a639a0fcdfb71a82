// Supplies the leader's current findings and alarms to the event recorder.
#pragma once

#include "core/base/time.h"
#include "io/services/cluster/service.h"
#include "io/services/events/survey.h"

namespace patronus::api {

// The result refers to `node`, which must outlive it.
[[nodiscard]] events::Scanner scanner_of(const ClusterService& node, Now now);

}  // namespace patronus::api
