#include "io/contract/sdwan/maintenance_windows.h"

#include <algorithm>
#include <chrono>

#include "io/base/time_zones.h"

namespace patronus::sdwan {
namespace {

constexpr int64_t kSecondsOfDay = 86'400;
// Each weekday comes at least four times in a month, so a monthly window returns within five weeks.
constexpr int64_t kDaysToNextWindowMax = 36;

bool begins_on(const Recurrence& recurrence, int64_t day) {
  const std::chrono::sys_days date{std::chrono::days(day)};
  if ((recurrence.weekdays >> (std::chrono::weekday(date).iso_encoding() - 1) & 1) == 0) return false;
  if (recurrence.week_of_month == 0) return true;
  const std::chrono::year_month_day calendar(date);
  if (recurrence.week_of_month == Recurrence::kLastWeek)
    return std::chrono::year_month_day(date + std::chrono::weeks(1)).month() != calendar.month();
  return (static_cast<unsigned>(calendar.day()) + 6) / 7 == recurrence.week_of_month;
}

struct WindowSeconds {
  int64_t from = 0;
  int64_t until = 0;
};

// The first window that hasn't ended, among those that begin at most `days_ahead` days after today.
std::optional<WindowSeconds> unended_window(const SiteDetails& site, int64_t wall_ms, int64_t days_ahead) {
  const TimeZone* zone = site.recurrence ? find_time_zone(site.recurrence->zone) : nullptr;
  if (zone == nullptr) return std::nullopt;
  const Recurrence& recurrence = *site.recurrence;
  const int64_t now = wall_ms / 1'000;
  const int64_t today = zone->local_time(now) / kSecondsOfDay;
  const int64_t length = int64_t{60} * recurrence.minutes;
  for (int64_t day = today - 2; day <= today + days_ahead; ++day) {
    if (!begins_on(recurrence, day)) continue;
    const int64_t local_start = day * kSecondsOfDay + int64_t{60} * recurrence.start_minute;
    const int64_t from = zone->first_time_at(local_start);
    // A daylight saving change never shortens a window, and a window never ends before its local end time.
    const int64_t until = std::max(from + length, zone->first_time_at(local_start + length));
    if (until > now) return WindowSeconds{from, until};
  }
  return std::nullopt;
}

}  // namespace

bool is_in_maintenance(const SiteDetails& site, int64_t wall_ms) {
  if (site.is_in_maintenance(wall_ms)) return true;
  // Where the clocks go back over midnight, tomorrow's window may have begun.
  const std::optional<WindowSeconds> window = unended_window(site, wall_ms, 1);
  return window && window->from * 1'000 <= wall_ms;
}

std::optional<Maintenance> next_recurring_window(const SiteDetails& site, int64_t wall_ms) {
  const std::optional<WindowSeconds> window = unended_window(site, wall_ms, kDaysToNextWindowMax);
  if (!window) return std::nullopt;
  return Maintenance{window->from * 1'000, window->until * 1'000, site.recurrence->reason};
}

}  // namespace patronus::sdwan
