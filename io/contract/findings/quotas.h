// Findings about namespaces and applications, and about the memory that the cluster's quota needs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::findings {

// Less than a tenth is left, as in the alerts of deploy/prometheus/alerts.yml.
[[nodiscard]] constexpr bool is_quota_near(uint64_t bytes, uint64_t quota_bytes) {
  return bytes > quota_bytes - quota_bytes / 10;
}

// What a node's report says about its memory; nullopt if it says nothing.
[[nodiscard]] std::optional<NodeMemory> memory_in(const contract::NodeReport& report);

// Returns a finding if the node has too little memory for a quota of `quota_bytes`, which needs
// `needed_bytes`.
[[nodiscard]] std::optional<Finding> memory_shortage(const std::string& node, const NodeMemory& memory,
                                                     uint64_t quota_bytes, uint64_t needed_bytes);

// `status` must be the full status that viewers get.
void look_at_memory(const std::vector<Examined>& examined, const contract::ClusterStatus& status,
                    std::vector<Finding>& findings);
void look_at_namespaces(const contract::ClusterStatus& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
