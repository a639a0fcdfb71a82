// Writes files atomically and durably, so that nobody reads half a key.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace patronus::ctl {

inline constexpr mode_t kPrivate = 0600;
inline constexpr mode_t kPublic = 0644;

enum class IfThere { kRefuse, kReplace };

// An existing file is an error or is replaced atomically, as `if_there` says.
Result<> write_file(const std::string& path, std::string_view content, mode_t mode, IfThere if_there);
// Reads a text of at most kTlsFileBytesMax bytes, as plain_text() returns it.
Result<std::string> read_text(const std::string& path);

// Reads a file, or for "-" standard input, unchanged. More than `bytes_max` bytes are an error.
Result<std::string> read_input(const std::string& path, size_t bytes_max);

// Creates the directory if it doesn't exist, by default with access for its owner only.
Result<> make_directory(const std::string& path, mode_t mode = 0700);
[[nodiscard]] bool is_there(const std::string& path);

}  // namespace patronus::ctl
