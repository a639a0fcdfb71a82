// Time zones such as Europe/Zurich, from the machine's tzdata. Only one thread may use them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus {

// Times are seconds. A local time counts from midnight of 1 January 1970 on the zone's clocks.
class TimeZone {
 public:
  virtual ~TimeZone() = default;

  [[nodiscard]] virtual const std::string& name() const = 0;
  [[nodiscard]] virtual int64_t local_time(int64_t unix_time) const = 0;
  // When the clocks first show this local time; the end of summer time repeats an hour. For a time that the
  // clocks skip, it is the moment of that jump.
  [[nodiscard]] virtual int64_t first_time_at(int64_t local_time) const = 0;
};

// Lists the zones in a directory of tzdata; by default that is $TZDIR or /usr/share/zoneinfo. Until then only
// UTC is known, so the simulator doesn't depend on its machine. It invalidates the zones that were found
// before.
void list_time_zones(const std::optional<std::string>& directory = std::nullopt);

// The name may be in any case. Null if it is unknown. Only the files of listed zones are read, each once.
[[nodiscard]] const TimeZone* find_time_zone(std::string_view name);
// Why a zone isn't found and what helps, as the rest of a sentence that begins with its name.
[[nodiscard]] std::string time_zone_advice(std::string_view name);

}  // namespace patronus
