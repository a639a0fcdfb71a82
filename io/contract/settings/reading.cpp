#include "io/contract/settings/reading.h"

#include <utility>

#include "io/base/text.h"
#include "io/base/values/path.h"
#include "io/base/values/switch.h"

namespace patronus {

const std::string* Reading::find(std::string_view name) const {
  for (const auto* source : {&sources_.flags, &sources_.environment, &sources_.file}) {
    if (const auto at = source->find(name); at != source->end()) return &at->second;
  }
  return nullptr;
}

std::optional<std::string> Reading::given(std::string_view name) const {
  const std::string* value = find(name);
  return value == nullptr ? std::nullopt : std::optional<std::string>(trimmed(*value));
}

std::string Reading::path(std::string_view name, std::string_view otherwise) {
  const std::string* value = find(name);
  if (value == nullptr) return std::string(otherwise);
  if (const auto known = paths_.find(name); known != paths_.end()) return known->second;
  ParsedPath parsed = parse_path(*value);
  if (!parsed.warning.empty()) warn(name, *value, parsed.warning);
  if (!parsed.error.empty()) wrong(name, *value, parsed.error);
  return paths_.emplace(name, std::move(parsed.path)).first->second;
}

bool Reading::is_off(std::string_view name) const {
  const std::string value = text(name, "");
  return value.empty() || !parse_switch(value).value_or(true);
}

std::string Reading::variable(std::string_view name) const {
  const auto line = sources_.file_lines.find(name);
  const bool is_from_file = line != sources_.file_lines.end() && !sources_.flags.contains(name) &&
                            !sources_.environment.contains(name);
  return (is_from_file ? line->second + ": " : "") + "PATRONUS_" + std::string(name);
}

void Reading::wrong(std::string_view name, std::string_view value, std::string_view why) {
  loaded_.errors.push_back(variable(name) + "='" + std::string(value) + "' " + std::string(why));
}

void Reading::wrong_secret(std::string_view name, std::string_view why) {
  loaded_.errors.push_back(variable(name) + " (value hidden) " + std::string(why));
}

void Reading::warn(std::string_view name, std::string_view value, std::string_view why) {
  loaded_.warnings.push_back(variable(name) + "='" + std::string(value) + "' " + std::string(why));
}

}  // namespace patronus
