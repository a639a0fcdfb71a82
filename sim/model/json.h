// JSON values for requests and responses, and patterns for what the model can't predict.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/base/json/value.h"

namespace patronus::sim::model {

using Json = picojson::value;
using List = picojson::array;

inline Json to_json(Json value) { return value; }
inline Json to_json(List items) { return Json(std::move(items)); }
inline Json to_json(std::string_view text) { return Json(std::string(text)); }
inline Json to_json(const char* text) { return Json(text); }
inline Json to_json(const std::string& text) { return Json(text); }
inline Json to_json(std::same_as<bool> auto flag) { return Json(flag); }
inline Json to_json(std::floating_point auto number) { return Json(static_cast<double>(number)); }
template <std::integral Number>
  requires(!std::same_as<Number, bool>)
Json to_json(Number number) {
  return Json(static_cast<int64_t>(number));
}

struct Field {
  Field(std::string field_name, const auto& content) : name(std::move(field_name)), value(to_json(content)) {}
  std::string name;
  Json value;
};
Json object(std::initializer_list<Field> fields = {});
// Adds fields to an object, or replaces them.
Json with(Json object, std::initializer_list<Field> fields);

// A missing field is empty, 0 or false. etcd writes numbers as texts; number_of() reads both.
bool has(const Json& object, const std::string& name);
std::string text_of(const Json& object, const std::string& name);
int64_t number_of(const Json& object, const std::string& name);
bool flag_of(const Json& object, const std::string& name);
const List& list_of(const Json& object, const std::string& name);
// nullopt unless the whole text is the shortest spelling of a number of 64 bits.
std::optional<int64_t> whole_number(std::string_view text);

// Patterns: any value; one of these; any text with this beginning; a number within bounds, where a missing
// one is 0.
Json anything();
Json one_of(List patterns);
Json beginning_with(const std::string& text);
Json between(int64_t least, int64_t most);
// Objects must have the same fields, and lists the same order.
bool matches(const Json& pattern, const Json& value);
// For messages: long texts are cut.
std::string shown(const Json& value);

}  // namespace patronus::sim::model
