// Numbers with a unit, such as 1.5h or 256 MB: what durations and sizes have in common.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace patronus {

struct Unit {
  std::string_view names;  // in lower case, separated by blanks
  uint64_t factor = 1;
};

struct Quantity {
  uint64_t amount = 0;  // the number times the unit's factor, rounded down
  bool is_exact = true;
  bool has_unit = true;
};

// Removes a number and its unit from the front of `text`, ignoring case. A number without a unit is
// multiplied by `bare`. Returns nullopt if there is no number, the unit is unknown, or the amount exceeds
// `most`.
[[nodiscard]] std::optional<Quantity> take_quantity(std::string_view& text, std::span<const Unit> units,
                                                    uint64_t bare, uint64_t most);

}  // namespace patronus
