#include "sim/model/json.h"

#include <algorithm>
#include <charconv>

namespace patronus::sim::model {
namespace {

// Null if there is no such field.
const Json& field_or_null(const Json& object, const std::string& name) {
  static const Json kNull;
  return object.is<picojson::object>() ? object.get(name) : kNull;
}

}  // namespace

Json object(std::initializer_list<Field> fields) { return with(Json(picojson::object()), fields); }

Json with(Json object, std::initializer_list<Field> fields) {
  for (const Field& field : fields) object.get<picojson::object>()[field.name] = field.value;
  return object;
}

bool has(const Json& object, const std::string& name) {
  return object.is<picojson::object>() && object.contains(name);
}

std::string text_of(const Json& object, const std::string& name) {
  const Json& field = field_or_null(object, name);
  return field.is<std::string>() ? field.get<std::string>() : "";
}

int64_t number_of(const Json& object, const std::string& name) {
  return has(object, name) ? whole_number(object.get(name).to_str()).value_or(0) : 0;
}

bool flag_of(const Json& object, const std::string& name) {
  return field_or_null(object, name) == Json(true);
}

const List& list_of(const Json& object, const std::string& name) {
  static const List kEmpty;
  const Json& field = field_or_null(object, name);
  return field.is<List>() ? field.get<List>() : kEmpty;
}

std::optional<int64_t> whole_number(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::to_string(number) == text ? std::optional(number) : std::nullopt;
}

Json anything() { return Json("(anything)"); }
Json beginning_with(const std::string& text) { return object({{"(beginning)", text}}); }
Json between(int64_t least, int64_t most) { return object({{"(least)", least}, {"(most)", most}}); }

Json one_of(List patterns) { return object({{"(one of)", Json(std::move(patterns))}}); }

bool matches(const Json& pattern, const Json& value) {
  if (pattern == anything()) return true;
  if (has(pattern, "(one of)"))
    return std::ranges::any_of(list_of(pattern, "(one of)"),
                               [&](const Json& alternative) { return matches(alternative, value); });
  if (has(pattern, "(beginning)"))
    return value.is<std::string>() && value.get<std::string>().starts_with(text_of(pattern, "(beginning)"));
  if (has(pattern, "(least)")) {
    const std::optional<int64_t> number = value.is<picojson::null>() ? 0 : whole_number(value.to_str());
    return number && *number >= number_of(pattern, "(least)") && *number <= number_of(pattern, "(most)");
  }
  if (pattern.is<List>() && value.is<List>()) {
    const List& expected = pattern.get<List>();
    return std::equal(expected.begin(), expected.end(), value.get<List>().begin(), value.get<List>().end(),
                      matches);
  }
  if (pattern.is<picojson::object>() && value.is<picojson::object>()) {
    const auto& expected = pattern.get<picojson::object>();
    const auto& found = value.get<picojson::object>();
    const auto is_found = [&](const auto& field) {
      return (found.contains(field.first) || has(field.second, "(least)")) &&
             matches(field.second, value.get(field.first));
    };
    const auto is_wanted = [&](const auto& field) { return expected.contains(field.first); };
    return std::all_of(expected.begin(), expected.end(), is_found) &&
           std::all_of(found.begin(), found.end(), is_wanted);
  }
  // picojson would compare large whole numbers as floating-point numbers.
  if (pattern.is<int64_t>() && value.is<int64_t>()) return pattern.get<int64_t>() == value.get<int64_t>();
  return Json(pattern) == Json(value);
}

std::string shown(const Json& value) {
  constexpr size_t kTextMax = 80;
  std::string text;
  if (value.is<List>()) {
    for (const Json& item : value.get<List>()) text += (text.empty() ? "" : ", ") + shown(item);
    return "[" + text + "]";
  }
  if (value.is<picojson::object>()) {
    for (const auto& [name, field] : value.get<picojson::object>())
      text += (text.empty() ? "" : ", ") + name + ": " + shown(field);
    return "{" + text + "}";
  }
  if (!value.is<std::string>()) return value.to_str();
  for (const char c : value.get<std::string>().substr(0, kTextMax)) text += c >= ' ' && c <= '~' ? c : '?';
  const size_t size = value.get<std::string>().size();
  return "'" + text + (size > kTextMax ? "... (" + std::to_string(size) + " bytes)'" : "'");
}

}  // namespace patronus::sim::model
