// The Prometheus metrics of applications. They reveal application names, but no keys, commands or clients.
#pragma once

#include <string>

#include "core/state/state_view.h"
#include "io/node/activity/activity.h"

namespace patronus::api {

// Returns Prometheus's text format: request metrics for the limits::kMeasuredApplications busiest
// applications on this node, and size metrics for the same number of fullest applications. It also has
// the time of all clients' writes.
[[nodiscard]] std::string application_metrics(const StateView& store, const activity::Activity& activity);

}  // namespace patronus::api
