// Selects the path for the traffic of a pair (a policy with one of its source sites). A path leads from one
// uplink of the source to one uplink of the destination. apply() decides from the results of probes, so every
// node selects the same path, also after a change of leader.
//
// If the selected path is down or exceeds the policy's limits, the pair switches at once. Otherwise it
// switches only to a path that has been better by a margin for the hold time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/raft/entry.h"
#include "core/state/sdwan/entity_table.h"
#include "core/state/sdwan/table_ops.h"

namespace patronus {

class Tables;

// A policy with one of its source sites. Valid until the next apply().
struct PolicyPair {
  const Entity<PolicyFields>* policy = nullptr;
  const Entity<SiteContent>* source = nullptr;
  const Entity<SiteContent>* destination = nullptr;

  // The name of its selection's row: the policy's id, and for a policy from a tag a zero and the source's id.
  [[nodiscard]] std::string key() const;
  friend bool operator==(const PolicyPair&, const PolicyPair&) = default;
};

enum class SwitchReason : uint8_t {
  kUsable = 1,  // the policy had no path
  kDown = 2,
  kLatency = 3,  // beyond the limit, like the next two
  kJitter = 4,
  kLoss = 5,
  kBetter = 6,
  kChanged = 7,  // a user changed the policy or one of its sites
};
struct PathSwitch {
  int64_t wall_ms = 0;
  uint64_t from = 0;  // path_number(); 0: none
  uint64_t to = 0;
  SwitchReason reason = SwitchReason::kUsable;
  uint32_t value = 0;  // the measurement that exceeded the limit, in microseconds or ppm

  void serialize(auto& ar) {
    ar(wall_ms);
    ar(from);
    ar(to);
    ar(reason, SwitchReason::kChanged);
    ar(value);
  }
  friend bool operator==(const PathSwitch&, const PathSwitch&) = default;
};

// kUnmeasured: the policy is disabled, or it has no usable path while some path has no result yet.
enum class Compliance : uint8_t { kUnmeasured = 1, kWithin = 2, kOutside = 3 };
// The part of an hour in which a policy was not within its limits.
struct Lapse {
  int64_t hour = 0;  // since 1970
  uint32_t outside_ms = 0;
  uint32_t unmeasured_ms = 0;

  void serialize(auto& ar) {
    ar(hour);
    ar(outside_ms);
    ar(unmeasured_ms);
  }
  friend bool operator==(const Lapse&, const Lapse&) = default;
};

struct Selection {
  std::optional<PathKey> path;
  // Until this time, switches need no hold time, since other paths may still get their first result.
  int64_t settled_lease_ms = 0;
  int64_t due_lease_ms = 0;  // when the hold time ends, while another path is better; else 0
  uint64_t switch_count = 0;
  std::vector<PathSwitch> switches;  // the latest last
  Compliance compliance = Compliance::kUnmeasured;
  int64_t since_wall_ms = 0;  // when `compliance` last changed
  int64_t first_wall_ms = 0;  // when this record was created
  std::vector<Lapse> lapses;  // that ended before since_wall_ms, the latest last
  // While no path is within the limits: the path_number() of the best one that works. Otherwise 0.
  uint64_t second_choice = 0;

  // The share of the measured time within the limits, from 0 to 1, in the present hour and so many before it.
  // nullopt if nothing was measured.
  [[nodiscard]] std::optional<double> share_within(int64_t hours, int64_t now_wall_ms) const;
  void set_back(int64_t wall_ms);

  void serialize(auto& ar) {
    ar(path);
    ar(settled_lease_ms);
    ar(due_lease_ms);
    ar(switch_count);
    ar(switches, limits::kPathSwitchesKept, 29);
    ar(compliance, Compliance::kOutside);
    ar.time(since_wall_ms);
    ar.time(first_wall_ms);
    ar(lapses, limits::kComplianceHoursKept + 1, 16);
    if (!ar.continues(second_choice != 0)) return;
    ar(second_choice);
    ar.check(second_choice != 0 && !path);
  }
  friend bool operator==(const Selection&, const Selection&) = default;
};

// What the results of probes say about the paths of a pair.
struct PathScan {
  // The best path that is up and within the limits; null if there is none. Ties are broken by the order of
  // endpoints.
  const PathVerdict* best = nullptr;
  Compliance compliance = Compliance::kUnmeasured;
  bool is_any_up = false;
};
[[nodiscard]] PathScan scan_paths(const Tables& tables, const PolicyPair& pair);

// kDown, or the first of kLatency, kJitter and kLoss that is beyond the policy's limit.
struct PathObstacle {
  SwitchReason reason = SwitchReason::kDown;
  uint32_t value = 0;  // as in PathSwitch
};
// Why the policy can't use the path; nullopt if it can.
[[nodiscard]] std::optional<PathObstacle> obstacle_of(const PolicyFields& fields, const PathVerdict& path);
// True if the selection leaves `used` for `best` after the hold time. Both are usable, and `best` is at least
// as good.
[[nodiscard]] bool is_clearly_better(const Tables& tables, PathPreference prefer, const PathVerdict& best,
                                     const PathVerdict& used);
// The cost of both uplinks together, in millionths of a currency unit per gigabyte. It is at least
// SiteEndpoint::kUnknownCost if either cost is unknown.
[[nodiscard]] uint64_t cost_of(const Tables& tables, const PathKey& key);

// All paths of the pair, in the order in which to try them: the selected one, the usable ones, those that are
// up but beyond a limit, those without a result, those that are down. Usable ones and those beyond a limit
// are in the order of the policy's preference, the others in that of their endpoints.
[[nodiscard]] std::vector<const PathKey*> fallback_order(const Tables& tables, const PolicyPair& pair);

// Returns the selection after the entry `at`; nullopt if it is unchanged. `before` is null for a new pair.
[[nodiscard]] std::optional<Selection> next_selection(const Tables& tables, const PolicyPair& pair,
                                                      const Selection* before, Index at, const Stamp& stamp);

// Null if the pair has no usable path. Before protocol::kPathSelection it is always the best one.
[[nodiscard]] const PathKey* selected_path(const Tables& tables, const PolicyPair& pair);

}  // namespace patronus
