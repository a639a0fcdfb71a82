// Splits typed lines into the words of a command.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::redis {

// Splits a line at blanks. A word may be in double quotes, with the escapes of C, or in single quotes.
// nullopt if quotes are unbalanced.
[[nodiscard]] std::optional<std::vector<std::string>> split_words(std::string_view line);

}  // namespace patronus::redis
