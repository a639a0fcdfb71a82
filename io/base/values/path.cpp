#include "io/base/values/path.h"

#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "io/base/text.h"

namespace patronus {

bool holds_data(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::filesystem::exists(path, error);
  return !std::filesystem::is_empty(path, error);
}

ParsedPath parse_path(std::string_view text) {
  const std::string literal(text);
  std::string path(trimmed(text));
  const std::string first = path.substr(0, path.find('/'));
  const bool is_below_home = first == "~" || first == "$HOME" || first == "${HOME}";
  const bool has_variable = (!is_below_home && first.starts_with('~')) ||
                            path.find('$', is_below_home ? first.size() : 0) != std::string::npos;
  if (path == literal && !is_below_home && !has_variable) return {path, "", ""};
  // A directory may really have such a name.
  const std::string with_dollar = path.substr(0, path.find('/', path.rfind('$')));
  if (std::error_code error; has_variable && path == literal && path.starts_with('/') &&
                             std::filesystem::is_directory(with_dollar, error))
    return {path, "", ""};
  if (holds_data(literal)) {
    std::error_code error;
    return {literal,
            "is interpreted literally because data exists at that path; use '" +
                std::filesystem::absolute(literal, error).string() + "' instead, or move the data",
            ""};
  }
  if (has_variable)
    return {path, "", "contains a variable or ~user, which is not expanded here; specify the full path"};
  if (!is_below_home) return {path, "", ""};
  const char* home = std::getenv("HOME");  // NOLINT(concurrency-mt-unsafe): no thread changes the environment
  if (home == nullptr || *home == '\0')
    return {path, "", "can't be expanded because HOME is not set; specify the full path"};
  return {path.replace(0, first.size(), home), "", ""};
}

}  // namespace patronus
