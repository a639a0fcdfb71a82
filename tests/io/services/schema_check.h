// Compares JSON with the description in a row of the table of operations.
#pragma once

#include <string>
#include <string_view>

#include "io/base/json/json.h"
#include "io/node/operations/schemas.h"

namespace patronus::test {

[[nodiscard]] inline const api::Field* field_of(const api::Object& object, std::string_view name) {
  for (const api::Field& field : object.fields) {
    if (field.name == name) return &field;
  }
  return object.base == nullptr ? nullptr : field_of(*object.base, name);
}

[[nodiscard]] std::string schema_fault(const api::Schema& schema, const picojson::value& value,
                                       const std::string& place);

inline std::string object_fault(const api::Object& object, const picojson::object& value,
                                const std::string& place) {
  for (const api::Field& field : object.fields) {
    const auto at = value.find(std::string(field.name));
    const std::string name = place + "." + std::string(field.name);
    if (at == value.end()) {
      if (field.schema.is_required()) return name + " is missing";
    } else if (std::string fault = schema_fault(field.schema, at->second, name); !fault.empty()) {
      return fault;
    }
  }
  return object.base == nullptr ? "" : object_fault(*object.base, value, place);
}

// What is wrong with a value; empty if it fits.
inline std::string schema_fault(const api::Schema& schema, const picojson::value& value,
                                const std::string& place) {
  if (value.is<picojson::null>() && schema.is_nullable) return "";
  if (schema.is_list) {
    if (!value.is<picojson::array>()) return place + " is no list";
    api::Schema item = schema;
    item.is_list = item.is_nullable = false;
    for (const picojson::value& one : value.get<picojson::array>()) {
      if (std::string fault = schema_fault(item, one, place + "[]"); !fault.empty()) return fault;
    }
    return "";
  }
  const std::string wrong = place + " is " + value.serialize();
  switch (schema.type) {
    case api::Type::kNone:
      return place + " should not be there";
    case api::Type::kAny:
      return "";
    case api::Type::kBoolean:
      return value.is<bool>() ? "" : wrong;
    case api::Type::kInteger:
      return value.is<int64_t>() ? "" : wrong;
    case api::Type::kNumber:
      return value.is<double>() ? "" : wrong;
    case api::Type::kText: {
      if (!value.is<std::string>()) return wrong;
      const std::string& text = value.get<std::string>();
      if (schema.format == "date-time" && (text.size() != 24 || text.back() != 'Z')) return wrong;
      const std::string choices = " " + std::string(schema.choices) + " ";
      const bool is_choice = schema.choices.empty() || choices.find(" " + text + " ") != std::string::npos;
      return is_choice ? "" : wrong;
    }
    case api::Type::kObject:
      break;
  }
  if (!value.is<picojson::object>()) return wrong;
  const auto& object = value.get<picojson::object>();
  for (const auto& [name, one] : object) {
    if (!schema.object->is_open && field_of(*schema.object, name) == nullptr)
      return place + "." + name + " is not described";
  }
  return object_fault(*schema.object, object, place);
}

}  // namespace patronus::test
