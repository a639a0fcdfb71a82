// Finds the network's alarms, grouped by cause: a dead line (uplink) is one alarm, however many policies
// depend on it. A pair is a policy with one of its source sites.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/sdwan/tables.h"

namespace patronus::sdwan {

// The pointers are valid until the tables change.
struct Alarm {
  std::string_view code;
  bool is_critical = false;  // a site or a policy's traffic has no usable path
  const Site* site = nullptr;
  const SiteEndpoint* line = nullptr;
  std::vector<const Policy*> policies = {};  // the policies that this cause leaves without a path
  int64_t since_wall_ms = 0;                 // 0: unknown
  std::string text = {};
  std::string remedy = {};
  size_t pairs = 0;  // the number of affected pairs

  [[nodiscard]] std::string_view severity() const { return is_critical ? "critical" : "warning"; }
  // Returns the policy that the alarm is about, or null if it is about a site or the whole network.
  [[nodiscard]] const Policy* policy() const {
    return site == nullptr && code.starts_with("policy") && !policies.empty() ? policies.front() : nullptr;
  }
};

struct Alarms {
  std::vector<Alarm> all;  // the most serious first
  size_t sites_in_maintenance = 0;
  size_t left_out = 0;
};

using AlarmChoice = std::function<bool(const Alarm&)>;

// A site in maintenance raises no alarm, nor does a policy that begins or ends there. `cut_off_leader` is the
// leader's id if it can't reach any site, or else empty. `is_wanted` filters the alarms; it sees the critical
// ones first, possibly before they have texts. `others` are complete alarms to include.
[[nodiscard]] Alarms find_alarms(const Tables& tables, int64_t now_wall_ms, std::string_view cut_off_leader,
                                 const AlarmChoice& is_wanted = nullptr, std::vector<Alarm> others = {});

}  // namespace patronus::sdwan
