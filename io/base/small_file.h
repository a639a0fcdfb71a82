// Reads whole files that are small, such as settings, keys and certificates.
#pragma once

#include <cstddef>
#include <string>

#include "core/base/result.h"

namespace patronus {

// The message is the system's text for the errno, such as "Is a directory".
[[nodiscard]] Error errno_error(int code);

// Fails with an errno_error(): EFBIG for more than `bytes_max` bytes, EISDIR for a directory, EINVAL for
// anything else that isn't a regular file. Never blocks, even if the path is a pipe.
Result<std::string> read_small_file(const std::string& path, size_t bytes_max);
// The same for a file that a person may have saved: returns its plain_text().
Result<std::string> read_text_file(const std::string& path, size_t bytes_max);

}  // namespace patronus
