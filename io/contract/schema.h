// What a value of the API may be. A field's row (fields.h) states only what the type of its member doesn't
// say.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/protocol.h"

namespace patronus::contract {

enum class Type : uint8_t { kNone, kAny, kText, kInteger, kNumber, kBoolean, kObject };

struct Object;

// The functions below build schemas. A number, or the bytes of a text, lie between `min` and `max`.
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
  // A member is blank if it is nullopt, empty, 0 or false.
  bool is_nullable = false;   // a blank member is written as null
  bool is_optional = false;   // it may be missing, and a blank member is left out
  bool has_default = false;   // a request may leave it out, but it is always written
  bool is_read_only = false;  // it is ignored in a request, so that clients can send back what they have read
  bool is_later = false;      // it is always written, but a release that has its route doesn't know it
  bool is_size = false;       // a number of bytes, which people type and read with a unit
  uint8_t first_choice = 0;   // the value of the enumerator that the first choice stands for
  protocol::Version since = 0;  // the cluster's version that a request needs if the member isn't blank

  [[nodiscard]] constexpr bool is_required() const { return !is_optional && !has_default; }
};

inline constexpr Schema kOrNull{.is_nullable = true};
inline constexpr Schema kOptional{.is_optional = true};
inline constexpr Schema kDefaulted{.has_default = true};
inline constexpr Schema kLater{.is_later = true};
inline constexpr Schema kReadOnly{.is_read_only = true};
inline constexpr Schema kAnything{.type = Type::kAny};
inline constexpr Schema kText{.type = Type::kText};
inline constexpr Schema kTime{.type = Type::kText, .format = "date-time"};
inline constexpr Schema kBytes{.type = Type::kText, .format = "binary"};
inline constexpr Schema kInteger{.type = Type::kInteger};
inline constexpr Schema kNumber{.type = Type::kNumber};
inline constexpr Schema kBoolean{.type = Type::kBoolean};

[[nodiscard]] constexpr Schema text(int64_t bytes_max) { return {.type = Type::kText, .max = bytes_max}; }
[[nodiscard]] constexpr Schema text(int64_t bytes_min, int64_t bytes_max) {
  return {.type = Type::kText, .min = bytes_min, .max = bytes_max};
}
// For a member that is an enum: the choices are in the order of its enumerators, from `first` on.
[[nodiscard]] constexpr Schema one_of(std::string_view choices, auto first) {
  return {.type = Type::kText, .choices = choices, .first_choice = static_cast<uint8_t>(first)};
}
[[nodiscard]] constexpr Schema byte_size(int64_t min, int64_t max) {
  return {.type = Type::kInteger, .min = min, .max = max, .is_size = true};
}
[[nodiscard]] constexpr Schema at_most(size_t items) { return {.items_max = items}; }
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
[[nodiscard]] constexpr Schema defaulted(Schema schema) {
  schema.has_default = true;
  return schema;
}
[[nodiscard]] constexpr Schema later(Schema schema) {
  schema.is_later = true;
  return schema;
}
[[nodiscard]] constexpr Schema since(protocol::Version version, Schema schema) {
  schema.since = version;
  return schema;
}

inline constexpr Schema kRole = one_of("member viewer operator admin");

}  // namespace patronus::contract
