// Paths in settings and flags. No shell has expanded them if they come from a file, from systemd, or from
// --flag=~/data.
#pragma once

#include <string>
#include <string_view>

namespace patronus {

struct ParsedPath {
  std::string path;
  // Both continue a sentence that names the setting and its value, and are empty if there is nothing to say.
  std::string warning;
  std::string error;
};

// Removes white space around the path, and expands ~, $HOME and ${HOME} at its beginning. Other variables are
// an error. But if there is data under the text as it is, the text stays the path, with a warning.
[[nodiscard]] ParsedPath parse_path(std::string_view text);

// True for a file, and for a directory that isn't empty.
[[nodiscard]] bool holds_data(const std::string& path);

}  // namespace patronus
