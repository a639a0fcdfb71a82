#include "io/base/values/size.h"

#include <array>
#include <utility>

#include "io/base/text.h"
#include "io/base/values/quantity.h"

namespace patronus {
namespace {

constexpr std::array<std::pair<std::string_view, uint64_t>, 3> kUnits{
    {{"GiB", uint64_t{1} << 30}, {"MiB", uint64_t{1} << 20}, {"KiB", uint64_t{1} << 10}}};
constexpr std::array<Unit, 7> kSizeUnits{{{"b", 1},
                                          {"kb", 1'000},
                                          {"mb", 1'000'000},
                                          {"gb", 1'000'000'000},
                                          {"kib ki k", uint64_t{1} << 10},
                                          {"mib mi m", uint64_t{1} << 20},
                                          {"gib gi g", uint64_t{1} << 30}}};
constexpr uint64_t kBytesMax = uint64_t{1} << 50;

}  // namespace

std::optional<uint64_t> parse_size(std::string_view text) {
  text = trimmed(text);
  const std::optional<Quantity> size = take_quantity(text, kSizeUnits, 1, kBytesMax);
  return size && size->has_unit && text.empty() ? std::optional(size->amount) : std::nullopt;
}

std::string format_size(uint64_t bytes) {
  for (const auto& [name, unit] : kUnits) {
    if (bytes >= unit && bytes % unit == 0) return std::to_string(bytes / unit) + std::string(name);
  }
  return std::to_string(bytes) + "B";
}

std::string rounded_size(uint64_t bytes) {
  for (const auto& [name, unit] : kUnits) {
    if (bytes < unit) continue;
    const uint64_t tenths = bytes / unit * 10 + (bytes % unit * 10 + unit / 2) / unit;
    const std::string decimal = tenths % 10 == 0 ? "" : "." + std::to_string(tenths % 10);
    return std::to_string(tenths / 10) + decimal + " " + std::string(name);
  }
  return std::to_string(bytes) + " B";
}

}  // namespace patronus
