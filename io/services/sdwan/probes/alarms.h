// What is wrong with the network, grouped by cause: a dead line is one alarm, whatever depends on it.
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
  std::vector<const Policy*> policies = {};  // that have no usable path for this cause
  int64_t since_wall_ms = 0;                 // 0: unknown
  std::string text = {};
  std::string remedy = {};
  size_t pairs = 0;  // of those policies; with route_differs, those that differ

  [[nodiscard]] std::string_view severity() const { return is_critical ? "critical" : "warning"; }
  // The policy that it is about, if it isn't about a site.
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

// A site in maintenance raises no alarm, nor does a policy that begins or ends there. `cut_off_leader` names
// the leader if it hears no site. `is_wanted` is asked for the critical alarms first, before they have texts.
// `others` are added as they are.
[[nodiscard]] Alarms find_alarms(const Tables& tables, int64_t now_wall_ms, std::string_view cut_off_leader,
                                 const AlarmChoice& is_wanted = nullptr, std::vector<Alarm> others = {});

}  // namespace patronus::sdwan
