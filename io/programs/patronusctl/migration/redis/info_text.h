// Reads the text that Redis's INFO returns.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::ctl::moving {

// The rest of each line that begins with `label`.
[[nodiscard]] inline std::vector<std::string> info_lines(std::string_view text, std::string_view label) {
  std::vector<std::string> found;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.empty() ? 1 : line.size());
    if (line.starts_with(label)) found.emplace_back(line.substr(label.size()));
  }
  return found;
}

// The rest of the first such line; empty if there is none.
[[nodiscard]] inline std::string info_line(std::string_view text, std::string_view label) {
  const std::vector<std::string> found = info_lines(text, label);
  return found.empty() ? "" : found.front();
}

// The number that follows the first `label`; 0 if there is none.
[[nodiscard]] inline int64_t number_after(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  int64_t number = 0;
  if (at != std::string_view::npos)
    (void)std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  return number;
}

}  // namespace patronus::ctl::moving
