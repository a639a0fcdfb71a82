// Times in the format of RFC 3339.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus {

// Parses "2026-03-01T12:00:00Z", "2026-03-01 13:00 +0100" and the like into Unix milliseconds. A time of day
// needs Z, UTC or an offset, since it would be ambiguous without. A date alone means 00:00 UTC.
[[nodiscard]] std::optional<int64_t> parse_time(std::string_view typed);
// In UTC, with milliseconds: "2026-03-01T12:00:00.000Z".
[[nodiscard]] std::string rfc3339(int64_t unix_ms);
// In UTC, in whole seconds: "2026-03-01T12:00:00Z".
[[nodiscard]] std::string rfc3339_seconds(int64_t unix_seconds);

[[nodiscard]] int64_t wall_now_ms();

}  // namespace patronus
