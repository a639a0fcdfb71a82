// Text as people type or save it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace patronus {

// Removes spaces, tabs and line breaks from both ends.
[[nodiscard]] std::string_view trimmed(std::string_view text);

// The items of a list. Commas, blanks and line ends separate them, and no item is empty.
[[nodiscard]] std::vector<std::string> list_items(std::string_view text);

// Converts from an encoding that iconv knows. The error is the offset of the first byte that can't be
// converted.
[[nodiscard]] Result<std::string, size_t> to_utf8(std::string_view bytes, const char* encoding);

// The content of a text file as UTF-8 with LF line ends. Removes a byte order mark, and converts UTF-16 that
// begins with one, which Windows PowerShell writes.
[[nodiscard]] std::string plain_text(std::string_view bytes);

// Quotes the text for a shell if necessary.
[[nodiscard]] std::string shell_quoted(const std::string& text);

}  // namespace patronus
