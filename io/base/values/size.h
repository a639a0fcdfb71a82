// Sizes in settings: 512MiB, 1GiB, 64KiB.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus {

// Parses a number with a unit into bytes. kB, MB and GB are powers of 1,000; KiB, MiB and GiB, also as Mi or
// M, are powers of 1,024. Nullopt if the text is invalid or the size above 1 PiB.
[[nodiscard]] std::optional<uint64_t> parse_size(std::string_view text);
// Uses the largest unit that gives a whole number.
[[nodiscard]] std::string format_size(uint64_t bytes);
// For people, with at most one decimal: 1.5 GiB.
[[nodiscard]] std::string rounded_size(uint64_t bytes);

}  // namespace patronus
