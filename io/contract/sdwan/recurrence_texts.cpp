// The part of site_texts.h about recurring maintenance.
#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/base/text.h"
#include "core/base/time.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/contract/sdwan/site_texts.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::typed {
namespace {

constexpr std::array<std::string_view, 7> kDayNames{"mondays", "tuesdays",  "wednesdays", "thursdays",
                                                    "fridays", "saturdays", "sundays"};
constexpr std::array<std::string_view, 6> kWeekNames{"every", "first", "second", "third", "fourth", "last"};
constexpr std::array<std::string_view, 6> kWeekNumbers{"each", "1st", "2nd", "3rd", "4th", "last"};
constexpr unsigned kMinutesOfDay = 24 * 60;

// Converts to lower case and writes each range with a plain hyphen: "Mon to Fri" becomes "mon-fri".
std::string with_plain_ranges(std::string_view typed) {
  std::string text = ascii_lower(sheets::cleaned(typed));
  for (const std::string_view dash : {"\u2013", "\u2014", " to ", " until ", " -", "- "}) {
    for (size_t at = text.find(dash); at != std::string::npos; at = text.find(dash, at))
      text.replace(at, dash.size(), "-");
  }
  return text;
}

std::optional<size_t> day_named(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  for (size_t day = 0; day < kDayNames.size() && name.size() >= 2; ++day) {
    if (kDayNames[day].starts_with(name)) return day;
  }
  return std::nullopt;
}

// Returns a bit mask in which bit 0 is Monday; 0 if the item names no days.
unsigned days_named(std::string_view item) {
  if (item == "daily" || item == "day") return 0x7F;
  if (item == "weekdays" || item == "weekday") return 0x1F;
  if (item == "weekends" || item == "weekend") return 0x60;
  const size_t dash = item.find('-');
  const std::optional<size_t> first = day_named(item.substr(0, dash));
  const std::optional<size_t> last = day_named(item.substr(dash + 1));
  if (!first || !last) return 0;
  unsigned days = 1U << *last;
  for (size_t day = *first; day != *last; day = (day + 1) % 7) days |= 1U << day;
  return days;
}

std::optional<unsigned> one_or_two_digits(std::string_view text) {
  if (text.empty() || text.size() > 2 || text.find_first_not_of("0123456789") != std::string_view::npos)
    return std::nullopt;
  return static_cast<unsigned>(std::stoi(std::string(text)));
}

std::string clock_text(uint64_t minute) {
  const auto two_digits = [](uint64_t number) { return (number < 10 ? "0" : "") + std::to_string(number); };
  return two_digits(minute / 60) + ":" + two_digits(minute % 60);
}

// "02:00-04:00" or "02:00 for 2h".
Result<> read_hours(std::string_view text, Recurrence& recurrence) {
  const size_t dash = text.find('-');
  const size_t split = std::min(dash, text.find(" for "));
  if (split == std::string_view::npos)
    return Error::invalid(sheets::shown(text) +
                          " is missing an end time; use a format such as 02:00-04:00 or 02:00 for 2h");
  const uint16_t start = TRY(time_of_day_in(text.substr(0, split)));
  recurrence.start_minute = start;
  if (split != dash) {
    const std::string_view typed = trimmed(text.substr(split + 5));
    const int64_t ms = in_ms(parse_duration(typed).value_or(Duration{}));
    if (ms <= 0 || ms % 60'000 != 0 || ms / 60'000 > limits::kRecurrenceMinutesMax || typed.back() <= '9')
      return Error::invalid(sheets::shown(typed) + " is not a valid duration; expected 1m to 24h");
    recurrence.minutes = static_cast<uint16_t>(ms / 60'000);
    return {};
  }
  const std::string_view typed = trimmed(text.substr(dash + 1));
  const uint16_t end = TRY(time_of_day_in(typed == "24:00" ? "00:00" : typed));
  if (typed.ends_with('m') != trimmed(text.substr(0, dash)).ends_with('m'))
    return Error::invalid(sheets::shown(text) + " must use am or pm for both times or for neither");
  const unsigned minutes = (kMinutesOfDay + end - recurrence.start_minute) % kMinutesOfDay;
  recurrence.minutes = static_cast<uint16_t>(minutes == 0 ? kMinutesOfDay : minutes);
  return {};
}

}  // namespace

Result<uint8_t> weekdays_in(std::string_view text) {
  std::string plain = with_plain_ranges(text);
  std::ranges::replace(plain, ';', ',');
  unsigned days = 0;
  for (const std::string& item : list_items(plain)) {
    if (item == "and" || item == "every" || item == "at" || item == "from") continue;
    if (days_named(item) == 0)
      return Error::invalid(
          sheets::shown(item) +
          " is not a valid day of the week; expected a value such as sun, mon-fri or daily");
    days |= days_named(item);
  }
  if (days == 0) return Error::invalid("must include a day of the week, such as sun, mon-fri or daily");
  return static_cast<uint8_t>(days);
}

Result<uint16_t> time_of_day_in(std::string_view text) {
  const std::string plain = ascii_lower(sheets::cleaned(text));
  const bool has_half = plain.ends_with("am") || plain.ends_with("pm");
  std::string_view clock = trimmed(std::string_view(plain).substr(0, plain.size() - (has_half ? 2 : 0)));
  if (std::ranges::count(clock, ':') == 2 && clock.ends_with(":00")) clock.remove_suffix(3);
  const size_t mark = clock.find_first_of(":.");
  const std::optional<unsigned> hour = one_or_two_digits(clock.substr(0, mark));
  const std::string_view rest = mark == std::string_view::npos ? "00" : clock.substr(mark + 1);
  const unsigned minute = rest.size() == 2 ? one_or_two_digits(rest).value_or(60) : 60;
  if (!hour || minute > 59 || *hour > (has_half ? 12U : 23U))
    return Error::invalid(sheets::shown(trimmed(text)) +
                          " is not a valid time of day; expected a value such as 02:00 or 11pm");
  const unsigned hours = !has_half ? *hour : *hour % 12 + (plain.ends_with("pm") ? 12 : 0);
  return static_cast<uint16_t>(hours * 60 + minute);
}

Result<Recurrence> recurrence_in(std::string_view text) {
  const std::string plain = with_plain_ranges(text);
  std::string_view rest = plain;
  if (rest.starts_with("every ")) rest = trimmed(rest.substr(6));
  Recurrence recurrence;
  const std::string_view first_word = rest.substr(0, rest.find(' '));
  for (uint8_t week = 1; week <= Recurrence::kLastWeek; ++week) {
    if (first_word == kWeekNames[week] || first_word == kWeekNumbers[week]) recurrence.week_of_month = week;
  }
  if (recurrence.week_of_month != 0) rest.remove_prefix(first_word.size());
  const size_t hours = rest.find_first_of("0123456789");
  if (hours == std::string_view::npos)
    return Error::invalid(sheets::shown(text) +
                          " is missing a time range; use a format such as 'sun 02:00-04:00'");
  const uint8_t days = TRY(weekdays_in(rest.substr(0, hours)));
  recurrence.weekdays = days;
  // "last day" would be read as the last seven days of a month.
  if (recurrence.week_of_month != 0 && rest.contains(" day"))
    return Error::invalid(sheets::shown(text) +
                          " must include a day of the week, as in 'last sun 02:00-04:00'");
  TRY(read_hours(rest.substr(hours), recurrence));
  return recurrence;
}

contract::RecurringMaintenance recurrence_view(const Recurrence& recurrence) {
  contract::RecurringMaintenance view{{},
                                      recurrence.week_of_month,
                                      clock_text(recurrence.start_minute),
                                      recurrence.minutes,
                                      recurrence.zone,
                                      recurrence.reason};
  for (size_t day = 0; day < kDayNames.size(); ++day) {
    if ((recurrence.weekdays >> day & 1) != 0) view.days.emplace_back(kDayNames[day].substr(0, 3));
  }
  return view;
}

std::string recurrence_text(const contract::RecurringMaintenance& view) {
  std::string text(kWeekNames[std::min<size_t>(view.week, Recurrence::kLastWeek)]);
  for (const std::string& day : view.days) text += (&day == view.days.data() ? " " : ",") + day;
  const Result<uint16_t> start = time_of_day_in(view.start);
  const uint16_t* minute = start.if_ok();
  const std::string end = minute == nullptr ? "?" : clock_text((*minute + view.minutes) % kMinutesOfDay);
  return text + " " + view.start + "-" + end + " " + view.time_zone;
}

}  // namespace patronus::typed
