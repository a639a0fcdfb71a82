#include "io/base/time_text.h"

#include <absl/time/time.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>

#include "core/base/text.h"
#include "core/base/types.h"
#include "io/base/text.h"

namespace patronus {

std::optional<int64_t> parse_time(std::string_view typed) {
  std::string text = ascii_upper(trimmed(typed));
  if (text.ends_with("UTC")) text.replace(text.size() - 3, 3, "Z");
  if (const size_t blank = text.find(' '); blank < text.find(':')) text[blank] = 'T';
  // Abseil also accepts fields of one digit, and would read the truncated "2026-03-1" as 1 March.
  std::string shape = text;
  std::ranges::replace_if(shape, [](char c) { return c >= '0' && c <= '9'; }, '0');
  const bool is_whole = shape == "0000-00-00" || shape.starts_with("0000-00-00T00:00");
  if (!is_whole || text < "1970" || has_control_character(text)) return std::nullopt;
  // A blank in a format matches any number of blanks.
  for (const char* format : {"%E4Y-%m-%dT%H:%M:%E*S %Ez", "%E4Y-%m-%dT%H:%M %Ez", "%E4Y-%m-%d"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, &time, nullptr)) return absl::ToUnixMillis(time);
  }
  return std::nullopt;
}

std::string rfc3339(int64_t unix_ms) {
  const int64_t ms = (unix_ms % 1000 + 1000) % 1000;
  std::string text = rfc3339_seconds((unix_ms - ms) / 1000);
  text.back() = '.';
  return text + std::to_string(1000 + ms).substr(1) + "Z";
}

std::string rfc3339_seconds(int64_t unix_seconds) {
  const auto seconds = static_cast<std::time_t>(unix_seconds);
  std::tm parts{};
  if (gmtime_r(&seconds, &parts) == nullptr) return "(invalid time)";
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

int64_t wall_now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

}  // namespace patronus
