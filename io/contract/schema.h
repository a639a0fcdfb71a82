// Describes JSON, and other bodies, for openapi.json. tests/io/services/contract_test.cpp compares real
// requests and responses with it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

namespace patronus::api {

enum class Type : uint8_t { kNone, kAny, kText, kInteger, kNumber, kBoolean, kObject };

struct Object;

// The functions below build schemas. Text has at most `max` bytes, a number lies between `min` and `max`.
struct Schema {
  Type type = Type::kNone;
  std::string_view format = {};   // of text: date-time or binary
  std::string_view choices = {};  // the only valid texts, separated by spaces
  std::optional<int64_t> min = {};
  std::optional<int64_t> max = {};
  std::optional<int64_t> standard = {};  // the value if it is missing
  const Object* object = nullptr;
  bool is_list = false;  // of such values
  size_t items_max = 0;  // of a list; 0: no limit
  bool is_nullable = false;
  bool is_optional = false;  // as a field: may be missing
};

struct Field {
  std::string_view name;
  Schema schema;
  std::string_view description = {};
};

// Objects are constants in namespaces, since they refer to their fields. They can't be constexpr: g++ 12
// rejects nested lists there.
struct Object {
  std::string_view name;  // in openapi.json; empty: described in place
  std::initializer_list<Field> fields = {};
  const Object* base = nullptr;  // an object whose fields it has too
  bool is_open = false;          // it may have other fields
};

inline constexpr Schema kAnything{.type = Type::kAny};
inline constexpr Schema kText{.type = Type::kText};
inline constexpr Schema kTime{.type = Type::kText, .format = "date-time"};
inline constexpr Schema kBytes{.type = Type::kText, .format = "binary"};
inline constexpr Schema kInteger{.type = Type::kInteger};
inline constexpr Schema kNumber{.type = Type::kNumber};
inline constexpr Schema kBoolean{.type = Type::kBoolean};

[[nodiscard]] constexpr Schema text(int64_t bytes_max) { return {.type = Type::kText, .max = bytes_max}; }
[[nodiscard]] constexpr Schema one_of(std::string_view choices) {
  return {.type = Type::kText, .choices = choices};
}
[[nodiscard]] constexpr Schema integer(std::optional<int64_t> min, std::optional<int64_t> max = {},
                                       std::optional<int64_t> standard = {}) {
  return {.type = Type::kInteger, .min = min, .max = max, .standard = standard};
}
[[nodiscard]] constexpr Schema object(const Object& object) {
  return {.type = Type::kObject, .object = &object};
}
[[nodiscard]] constexpr Schema list_of(Schema item, size_t items_max = 0) {
  item.is_list = true;
  item.items_max = items_max;
  return item;
}
[[nodiscard]] constexpr Schema list_of(const Object& item, size_t items_max = 0) {
  return list_of(object(item), items_max);
}
[[nodiscard]] constexpr Schema or_null(Schema schema) {
  schema.is_nullable = true;
  return schema;
}
[[nodiscard]] constexpr Schema optional(Schema schema) {
  schema.is_optional = true;
  return schema;
}

}  // namespace patronus::api
