// Findings about certificates that expire, and how they are renewed. Used only in io/contract/findings.
// `status` is a complete one, or null if no node has told everything.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

[[nodiscard]] bool signs_certificates(const picojson::value* status);
// `node` is empty if it isn't known.
[[nodiscard]] Help renewal_of(const picojson::value* status, const std::string& node, bool has_expired);

void look_at_certificates(const Examined& one, const picojson::value* status, std::vector<Finding>& findings);
void look_at_revocations(const std::vector<Examined>& examined, std::vector<Finding>& findings);

}  // namespace patronus::findings
