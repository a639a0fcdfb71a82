// What is wrong with sites, lines and policies.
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
  std::string id = {};
  std::string name = {};
  Object table() { return {{"id", id}, {"name", name}}; }
};

struct AlarmView {
  std::string code = {};
  std::string severity = {};
  std::string text = {};
  std::string remedy = {};
  Time since = {};
  std::optional<NamedEntity> site = {};
  std::string endpoint = {};
  std::vector<NamedEntity> policies = {};
  uint64_t policy_count = 0;

  Object table() {
    return {"Alarm",
            {{"code", code, one_of(kAlarmCodes)},
             {"severity", severity, one_of("warning critical")},
             {"text", text},
             {"remedy", remedy},
             {"since", since, kOrNull},
             {"site", site, "The site where the problem originates."},
             {"endpoint", endpoint, kOrNull, "The address of the uplink that is down."},
             {"policies", policies, at_most(limits::kAlarmPoliciesShown),
              "The first few policies that have no usable path because of this problem."},
             {"policy_count", policy_count}}};
  }
};

struct AlarmList {
  std::vector<AlarmView> items = {};
  uint64_t total = 0;
  uint64_t sites_in_maintenance = 0;

  Object table() {
    return {{"items", items}, {"total", total}, {"sites_in_maintenance", sites_in_maintenance}};
  }
};

constexpr Route<AlarmList> kListAlarms{"/api/v1/alarms"};

}  // namespace patronus::contract
