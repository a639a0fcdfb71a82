#include "io/base/values/duration.h"

#include <array>

#include "io/base/text.h"
#include "io/base/values/quantity.h"

namespace patronus {
namespace {

constexpr uint64_t kSecondMs = 1'000;
constexpr uint64_t kDayMs = 86'400 * kSecondMs;
// The largest first. The first name of each is the short one.
constexpr std::array<Unit, 6> kTimeUnits{{{"w week weeks", 7 * kDayMs},
                                          {"d day days", kDayMs},
                                          {"h hr hour hours", 3'600 * kSecondMs},
                                          {"m min minute minutes", 60 * kSecondMs},
                                          {"s sec second seconds", kSecondMs},
                                          {"ms", 1}}};

}  // namespace

std::optional<Duration> parse_duration(std::string_view text) {
  text = trimmed(text);
  // For systemd and others, "6M" is six months.
  if (text.ends_with('M')) return std::nullopt;
  uint64_t ms = 0;
  size_t parts = 0;
  do {
    const std::optional<Quantity> part = take_quantity(text, kTimeUnits, kSecondMs, (366 * kDayMs) - ms);
    // "1h30" may mean minutes or seconds.
    if (!part || !part->is_exact || (!part->has_unit && (parts > 0 || !text.empty()))) return std::nullopt;
    ms += part->amount;
    ++parts;
  } while (!text.empty());
  return std::chrono::milliseconds(ms);
}

std::string spell_duration(Duration duration) {
  auto ms = static_cast<uint64_t>(in_ms(duration));
  std::string text;
  for (const Unit& unit : std::span(kTimeUnits).subspan(1)) {
    if (ms < unit.factor) continue;
    text += std::to_string(ms / unit.factor) + std::string(unit.names.substr(0, unit.names.find(' ')));
    ms %= unit.factor;
  }
  return text.empty() ? "0s" : text;
}

std::string format_duration(Duration duration) {
  const int64_t ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

}  // namespace patronus
