// shown() formats a field of an API response for text output. An empty or missing value becomes "-".
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "core/base/types.h"
#include "io/base/time_text.h"
#include "io/base/values/size.h"
#include "io/contract/binding.h"

namespace patronus::ctl {

[[nodiscard]] inline std::string shown(const std::string& text) { return text.empty() ? "-" : text; }
[[nodiscard]] inline std::string shown(contract::Time time) {
  return time.unix_ms == 0 ? "-" : rfc3339(time.unix_ms);
}

template <std::integral T>
[[nodiscard]] std::string shown(T number) {
  return !std::same_as<T, bool> ? std::to_string(number) : number ? "yes" : "no";
}

template <typename Tag>
[[nodiscard]] std::string shown(Counter<Tag> counter) {
  return std::to_string(counter.value);
}

[[nodiscard]] inline std::string shown(const std::vector<std::string>& texts) { return shown(join(texts)); }

template <typename T>
[[nodiscard]] std::string shown(const std::optional<T>& value) {
  return value ? shown(*value) : "-";
}

[[nodiscard]] inline std::string shown_size(std::optional<uint64_t> bytes, const char* if_none = "-") {
  return bytes ? rounded_size(*bytes) : if_none;
}

}  // namespace patronus::ctl
