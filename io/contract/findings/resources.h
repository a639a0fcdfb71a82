// Findings about what a node needs of its machine, and about the quota. Used only in io/contract/findings.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::findings {

inline constexpr const char* kMakeRoom =
    "free some space there, or enlarge the disk; the node notices it by itself. Directories named aside-1 "
    "and so on, in its data directory, hold old data and may be deleted";

// `is_full`: there is a finding about that already.
void look_at_disk(const Examined& one, bool is_full, std::vector<Finding>& findings);
void look_at_backups(const std::vector<Examined>& examined, std::vector<Finding>& findings);
// `status` is a complete one.
void look_at_quota(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
