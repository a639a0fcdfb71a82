// The metric patronus_finding, so that Prometheus alerts on what doctor and the dashboard show.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::api {

// In Prometheus's text format. It has only codes, since the metrics need no login.
[[nodiscard]] std::string finding_metrics(const std::vector<findings::Finding>& found);

}  // namespace patronus::api
