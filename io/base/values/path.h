// Paths in settings and flags. No shell has expanded them if they come from a file, from systemd, or from
// --flag=~/data.
#pragma once

#include <string>
#include <string_view>

namespace patronus {

struct ParsedPath {
  std::string path;
  // Both are empty if there is nothing to report. The caller puts the setting's name and value in front of
  // them.
  std::string warning;
  std::string error;
};

// Removes white space around the path, and expands a leading ~, $HOME or ${HOME}. Other variables are an
// error. Exception: if data exists at the literal path, that path is returned with a warning.
[[nodiscard]] ParsedPath parse_path(std::string_view text);

// True for a file, and for a directory that isn't empty.
[[nodiscard]] bool holds_data(const std::string& path);

}  // namespace patronus
