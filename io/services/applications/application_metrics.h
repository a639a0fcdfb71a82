// The metrics of applications. They have names of applications and numbers, but no keys, commands or clients.
#pragma once

#include <string>

#include "core/state/state_view.h"
#include "io/node/activity/activity.h"

namespace patronus::api {

// In the text format. It has the requests of the limits::kMeasuredApplications busiest applications at this
// node, and the sizes of as many that are the fullest.
[[nodiscard]] std::string application_metrics(const StateView& store,
                                              const activity::Activity::Ledgers& ledgers);

}  // namespace patronus::api
