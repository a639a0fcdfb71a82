// Reads whole files that are small, such as settings, keys and certificates.
#pragma once

#include <cstddef>
#include <string>
#include <variant>

namespace patronus {

// The content, or errno: EFBIG for more than `bytes_max` bytes, EISDIR for a directory, EINVAL for anything
// else that isn't a regular file. Never blocks, even if the path is a pipe.
[[nodiscard]] std::variant<std::string, int> read_small_file(const std::string& path, size_t bytes_max);
// The same for a file that a person may have saved: returns its plain_text().
[[nodiscard]] std::variant<std::string, int> read_text_file(const std::string& path, size_t bytes_max);

}  // namespace patronus
