// A canary is a node that runs another release than the rest. These functions compare its errors and latency
// with those of the other nodes over the same period.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/report.h"

namespace patronus::findings {

using Traffic = contract::NodeTraffic;

// The traffic between two reports of a node; nullopt if the node restarted in between, or if a report has no
// traffic.
[[nodiscard]] std::optional<Traffic> traffic_between(const contract::NodeReport& before,
                                                     const contract::NodeReport& after);

enum class Comparison : uint8_t { kGood, kUnknown, kWorse };
inline constexpr contract::Schema kComparisons = contract::one_of("good unknown worse");

struct CanaryCheck {
  BODY();
  std::string FIELD(name);  // errors, latency or state
  Comparison FIELD_OR(result, Comparison::kUnknown, kComparisons);
  std::string FIELD(text);
};

[[nodiscard]] CanaryCheck compare_errors(const Traffic& canary, const std::vector<Traffic>& others);
[[nodiscard]] CanaryCheck compare_latency(const Traffic& canary, const std::vector<Traffic>& others);

}  // namespace patronus::findings
