// Reads configured values from the environment and from a file.
#include <algorithm>
#include <iterator>

#include "io/base/small_file.h"
#include "io/base/text.h"
#include "io/base/values/path.h"
#include "io/contract/settings/config.h"

namespace patronus {
namespace {

constexpr std::string_view kPrefix = "PATRONUS_";
constexpr std::string_view kFileSuffix = "_FILE";
constexpr size_t kFileBytesMax = 64 * 1024;

bool is_setting(std::string_view name) { return std::ranges::contains(settings(), name, &Setting::name); }

// Variables of patronusctl, which often runs in the same environment as a node.
bool is_of_patronusctl(std::string_view name) {
  static constexpr std::string_view kNames[] = {
      "LITESTREAM", "ENDPOINTS", "CA", "CRL", "TOKEN", "PASSWORD", "CLIENT_SECRET", "KIT_PASSPHRASE"};
  return name.starts_with("BACKUP_") || std::ranges::contains(kNames, name);
}

// Returns X for X_FILE if X is a setting, else nullopt.
std::optional<std::string_view> setting_in_file(std::string_view name) {
  if (!name.ends_with(kFileSuffix)) return std::nullopt;
  name.remove_suffix(kFileSuffix.size());
  return is_setting(name) ? std::optional(name) : std::nullopt;
}

// Reads a value from a file and removes line ends at its end, which editors add. Nullopt if the file can't be
// read.
std::optional<std::string> value_in(const std::string& path, Sources& sources) {
  sources.paths.push_back(parse_path(path).path);
  Result<std::string> content = read_text_file(parse_path(path).path, kFileBytesMax);
  if (!content.ok()) return std::nullopt;
  while (content->ends_with('\n') || content->ends_with('\r')) content->pop_back();
  return std::move(*content);
}

std::string_view without_export(std::string_view line) {
  constexpr std::string_view kExport = "export";
  const std::string_view rest = line.substr(std::min(kExport.size(), line.size()));
  return line.starts_with(kExport) && trimmed(rest) != rest ? trimmed(rest) : line;
}

// Removes quotes like a shell and systemd do: single quotes keep everything, in double quotes a backslash
// escapes. Nullopt if the value is ambiguous.
std::optional<std::string> unquote(std::string_view text) {
  if (text.empty() || (text.front() != '"' && text.front() != '\'')) {
    // A shell would treat the rest as a comment, other programs as part of the value.
    const bool has_comment =
        text.find(" #") != std::string_view::npos || text.find("\t#") != std::string_view::npos;
    return has_comment ? std::nullopt : std::optional(std::string(text));
  }
  const char quote = text.front();
  std::string value;
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == quote) return i + 1 == text.size() ? std::optional(std::move(value)) : std::nullopt;
    const bool escapes = quote == '"' && text[i] == '\\' && i + 1 < text.size() &&
                         std::string_view("\"\\$`").find(text[i + 1]) != std::string_view::npos;
    if (escapes) ++i;
    value += text[i];
  }
  return std::nullopt;
}

}  // namespace

void read_environment(const char* const* environment, Sources& sources, std::vector<std::string>& errors,
                      std::vector<std::string>& unknown) {
  const auto is_set = [environment](const std::string& variable) {
    for (const char* const* at = environment; at != nullptr && *at != nullptr; ++at) {
      if (std::string_view(*at).starts_with(variable + "=")) return true;
    }
    return false;
  };
  for (const char* const* at = environment; at != nullptr && *at != nullptr; ++at) {
    const std::string_view line = *at;
    const size_t equals = line.find('=');
    if (!line.starts_with(kPrefix) || equals == std::string_view::npos) continue;
    const std::string_view name = line.substr(kPrefix.size(), equals - kPrefix.size());
    const std::string value(line.substr(equals + 1));
    if (is_setting(name)) {
      sources.environment.emplace(name, value);
    } else if (const std::optional<std::string_view> setting = setting_in_file(name)) {
      std::optional<std::string> content = value_in(value, sources);
      if (!content) {
        errors.push_back("PATRONUS_" + std::string(name) + "='" + value +
                         "' can't be read; expected a readable file of at most 64 KiB");
        continue;
      }
      if (is_set(std::string(kPrefix) + std::string(*setting))) {
        errors.push_back("PATRONUS_" + std::string(name) + "='" + value + "' and PATRONUS_" +
                         std::string(*setting) + " are both set; use only one of them");
        continue;
      }
      sources.environment.emplace(*setting, std::move(*content));
    } else if (!is_of_patronusctl(name)) {
      unknown.emplace_back(std::string(kPrefix) + std::string(name));
    }
  }
}

void read_config_file(const std::string& path, Sources& sources, std::vector<std::string>& errors) {
  const Result<std::string> content = read_text_file(parse_path(path).path, kFileBytesMax);
  if (!content.ok()) {
    errors.push_back("--config '" + path +
                     "' can't be read; expected a readable file of at most 64 KiB, such as the one created "
                     "by patronusctl setup");
    return;
  }
  sources.paths.push_back(parse_path(path).path);
  size_t number = 0;
  for (size_t begin = 0; begin < content->size();) {
    const size_t end = std::min(content->find('\n', begin), content->size());
    const std::string_view line =
        without_export(trimmed(std::string_view(*content).substr(begin, end - begin)));
    begin = end + 1;
    ++number;
    if (line.empty() || line.front() == '#') continue;
    const size_t equals = line.find('=');
    const std::string_view name = trimmed(line.substr(0, equals));
    const bool is_secret = name.find("SECRET") != std::string_view::npos;
    const std::string place = path + ":" + std::to_string(number);
    const std::string where = place + ": '" + std::string(is_secret ? name : line) + "' ";
    const std::string_view given = name.starts_with(kPrefix) ? name.substr(kPrefix.size()) : "";
    const std::optional<std::string_view> in_file = setting_in_file(given);
    if (equals != std::string_view::npos && !is_setting(given) && is_of_patronusctl(given)) continue;
    if (equals == std::string_view::npos || (!is_setting(given) && !in_file)) {
      errors.push_back(
          where +
          "is not a valid setting in this version; expected lines such as PATRONUS_NODE_ID=dashboard1");
      continue;
    }
    std::optional<std::string> value = unquote(trimmed(line.substr(equals + 1)));
    if (!value) {
      errors.push_back(
          where +
          "has an ambiguous value; use VALUE, \"VALUE\" or 'VALUE', and put comments on a separate line");
      continue;
    }
    if (in_file) {
      const std::string path_of_value = *value;
      value = value_in(path_of_value, sources);
      if (!value) {
        errors.push_back(where + "refers to '" + path_of_value +
                         "', which can't be read; expected a readable file of at most 64 KiB");
        continue;
      }
    }
    sources.file_lines.emplace(in_file.value_or(given), place);
    if (!sources.file.emplace(in_file.value_or(given), std::move(*value)).second) {
      errors.push_back(where + "is a duplicate; specify each setting only once");
    }
  }
}

}  // namespace patronus
