// The alarms of the network, as this node's state shows them.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"
#include "io/services/events/survey.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {

// The most serious alarms, and one finding for the rest. Their severity is kOk, since the cluster is well.
[[nodiscard]] std::vector<findings::Finding> alarm_findings(const SdwanService& node, Now now);

// For events::Surveyor.
[[nodiscard]] events::Survey survey_alarms(const SdwanService& node, const events::SubjectIds& subjects,
                                           Now now);

// The metrics of sites, paths, policies and alarms. Anybody may ask, so they are made at most once a second,
// and less often for a large network.
[[nodiscard]] const std::string& network_metrics(SdwanService& node, Now now);

}  // namespace patronus::api
