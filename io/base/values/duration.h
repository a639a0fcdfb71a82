// Durations in settings and flags: 5, 5s, 500ms, 1.5h, 1h30m, 7d.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace patronus {

// Parses numbers of ms, s, m, h, d or w; a number alone means seconds. Nullopt if the text is invalid or
// ambiguous, or the duration is longer than 366 days or no whole number of milliseconds.
[[nodiscard]] std::optional<Duration> parse_duration(std::string_view text);
// In seconds or milliseconds, which other programs read too.
[[nodiscard]] std::string format_duration(Duration duration);
// For people: 1h30m.
[[nodiscard]] std::string spell_duration(Duration duration);

}  // namespace patronus
