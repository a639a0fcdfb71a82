// Time zones such as Europe/Zurich, from the machine's tzdata. Only one thread may use them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus {

// All times are in seconds. A local time counts from midnight of 1 January 1970 on the zone's wall clocks.
class TimeZone {
 public:
  virtual ~TimeZone() = default;

  [[nodiscard]] virtual const std::string& name() const = 0;
  [[nodiscard]] virtual int64_t local_time(int64_t unix_time) const = 0;
  // The Unix time at which the zone's clocks first show `local_time` (the end of summer time repeats an
  // hour). If the clocks skip that time, returns the moment of the jump.
  [[nodiscard]] virtual int64_t first_time_at(int64_t local_time) const = 0;
};

// Registers the zones in a tzdata directory, by default $TZDIR or /usr/share/zoneinfo. Before this call only
// UTC is known, so the simulator doesn't depend on its machine. Invalidates all pointers from
// find_time_zone().
void list_time_zones(const std::optional<std::string>& directory = std::nullopt);

// Ignores case. Returns null if the zone is unknown or its file is damaged. Reads a zone's file on first use.
[[nodiscard]] const TimeZone* find_time_zone(std::string_view name);
// Explains why find_time_zone() failed and what helps. The caller puts the zone's name in front: "is not a
// valid ...".
[[nodiscard]] std::string time_zone_advice(std::string_view name);

}  // namespace patronus
