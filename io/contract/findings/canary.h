// Compares a node that runs another program with the rest, by what all of them have reported about the same
// time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/base/json/value.h"

namespace patronus::findings {

struct Traffic {
  uint64_t requests = 0;
  uint64_t errors = 0;
  std::vector<uint64_t> latency;  // requests in each bucket of the histogram
};

// What the node has served between two of its reports; nullopt if it has restarted, or if one has no traffic.
[[nodiscard]] std::optional<Traffic> traffic_between(const picojson::value& before,
                                                     const picojson::value& after);

enum class Comparison : uint8_t { kGood, kUnknown, kWorse };
struct CanaryCheck {
  std::string name;  // errors, latency or state
  Comparison result = Comparison::kUnknown;
  std::string text;
};

[[nodiscard]] CanaryCheck compare_errors(const Traffic& canary, const std::vector<Traffic>& others);
[[nodiscard]] CanaryCheck compare_latency(const Traffic& canary, const std::vector<Traffic>& others);

}  // namespace patronus::findings
