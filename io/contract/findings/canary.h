// Compares a node that runs another program with the rest, by what all of them have reported about the same
// time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/report.h"

namespace patronus::findings {

using Traffic = contract::NodeTraffic;

// What the node has served between two of its reports; nullopt if it has restarted, or if one has no traffic.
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
