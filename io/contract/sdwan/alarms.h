// Alarms: current problems with sites, uplinks and policies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/contract/limits.h"
#include "io/contract/route.h"
#include "io/contract/sdwan/limits.h"

namespace patronus::contract {

inline constexpr std::string_view kAlarmCodes =
    "probes_cut_off site_down line_down sites_never_seen policy_no_path policy_outside_limits "
    "policy_overlap agent_silent route_differs cost_missing";

struct NamedEntity {
  BODY();
  std::string FIELD(id);
  std::string FIELD(name);
};

struct AlarmView {
  BODY("Alarm");
  std::string FIELD(code, one_of(kAlarmCodes));
  std::string FIELD(severity, one_of("warning critical"));
  std::string FIELD(text);
  std::string FIELD(remedy);
  Time FIELD(since, kOrNull);
  std::optional<NamedEntity> FIELD(site, "The site where the problem originates.");
  std::string FIELD(endpoint, kOrNull, "The address of the uplink that is down.");
  std::vector<NamedEntity> FIELD(policies, at_most(limits::kAlarmPoliciesShown),
                                 "The first few policies that have no usable path because of this problem.");
  uint64_t FIELD(policy_count);
};

struct AlarmList {
  BODY();
  std::vector<AlarmView> FIELD(items);
  uint64_t FIELD(total);
  uint64_t FIELD(sites_in_maintenance);
};

constexpr Route<AlarmList> kListAlarms{"/api/v1/alarms"};

}  // namespace patronus::contract
