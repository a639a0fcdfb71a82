// A Binding is a table of function pointers through which the JSON codec reads and writes a struct member
// without knowing its C++ type. Only these small functions are compiled for each type.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <type_traits>

#include "io/contract/schema.h"

namespace patronus::contract {

// In JSON, an RFC 3339 timestamp. 0 means not set.
struct Time {
  int64_t unix_ms = 0;
};

// Any JSON value, serialized. Empty means not set.
struct Json {
  std::string text = {};
};

struct Binding {
  enum class Kind : uint8_t {
    kString,
    kJson,
    kDouble,
    kBool,
    kSigned,
    kUnsigned,
    kEnum,
    kUnixMs,
    kObject,
    kMaybe,
    kList,
    kMap
  };
  Kind kind = Kind::kString;
  // Set for the kinds from kBool to kUnixMs, which are all accessed as an integer.
  int64_t (*get)(const void* member) = nullptr;
  void (*set)(void* member, int64_t value) = nullptr;
  // Set for kObject: returns the struct's table of fields.
  const Object& (*object)() = nullptr;
  // Set for kMaybe (std::optional), kList and kMap. Only kMap has `key`, and only kMaybe has `reset`.
  const Binding* item = nullptr;
  size_t (*size)(const void* member) = nullptr;
  const void* (*at)(const void* member, size_t index) = nullptr;
  std::string_view (*key)(const void* member, size_t index) = nullptr;
  void* (*add)(void* member, const std::string& key) = nullptr;
  void (*reset)(void* optional) = nullptr;
};

template <typename T>
[[nodiscard]] const Object& table_of();

// The integer in a Time or a Counter, or the member itself.
template <typename T>
auto& integer_in(T& member) {
  if constexpr (requires { member.unix_ms; }) {
    return member.unix_ms;
  } else if constexpr (std::is_class_v<T>) {
    return member.value;
  } else {
    return member;
  }
}

template <typename T>
constexpr Binding bind_integer(Binding::Kind kind) {
  return {kind,
          [](const void* member) { return static_cast<int64_t>(integer_in(*static_cast<const T*>(member))); },
          [](void* member, int64_t value) {
            auto& integer = integer_in(*static_cast<T*>(member));
            integer = static_cast<std::remove_reference_t<decltype(integer)>>(value);
          }};
}

template <typename T>
constexpr Binding bind_container(const Binding& item) {
  Binding to{.item = &item};
  if constexpr (requires(T optional) { optional.has_value(); }) {
    to.kind = Binding::Kind::kMaybe;
    to.size = [](const void* member) -> size_t { return static_cast<const T*>(member)->has_value(); };
    to.at = [](const void* member, size_t) -> const void* { return &**static_cast<const T*>(member); };
    to.add = [](void* member, const std::string&) -> void* { return &static_cast<T*>(member)->emplace(); };
    to.reset = [](void* member) { static_cast<T*>(member)->reset(); };
  } else if constexpr (requires { typename T::mapped_type; }) {
    to.kind = Binding::Kind::kMap;
    to.size = [](const void* map) { return static_cast<const T*>(map)->size(); };
    to.at = [](const void* map, size_t index) -> const void* {
      return &std::next(static_cast<const T*>(map)->begin(), static_cast<ptrdiff_t>(index))->second;
    };
    to.key = [](const void* map, size_t index) -> std::string_view {
      return std::next(static_cast<const T*>(map)->begin(), static_cast<ptrdiff_t>(index))->first;
    };
    to.add = [](void* map, const std::string& key) -> void* { return &(*static_cast<T*>(map))[key]; };
  } else {
    to.kind = Binding::Kind::kList;
    to.size = [](const void* list) { return static_cast<const T*>(list)->size(); };
    to.at = [](const void* list, size_t index) -> const void* {
      return &(*static_cast<const T*>(list))[index];
    };
    to.add = [](void* list, const std::string&) -> void* { return &static_cast<T*>(list)->emplace_back(); };
  }
  return to;
}

template <typename T>
constexpr Binding bind_type();
template <typename T>
inline constexpr Binding kBinding = bind_type<T>();

template <typename T>
constexpr Binding bind_type() {
  using Kind = Binding::Kind;
  if constexpr (std::is_same_v<T, std::string>) {
    return {Kind::kString};
  } else if constexpr (std::is_same_v<T, Json>) {
    return {Kind::kJson};
  } else if constexpr (std::is_same_v<T, double>) {
    return {Kind::kDouble};
  } else if constexpr (requires(T body) { body.table(); }) {
    return {.kind = Kind::kObject, .object = table_of<T>};
  } else if constexpr (requires { typename T::mapped_type; }) {
    return bind_container<T>(kBinding<typename T::mapped_type>);
  } else if constexpr (requires { typename T::value_type; }) {
    return bind_container<T>(kBinding<typename T::value_type>);
  } else {
    return bind_integer<T>(std::is_same_v<T, bool>   ? Kind::kBool
                           : std::is_same_v<T, Time> ? Kind::kUnixMs
                           : std::is_enum_v<T>       ? Kind::kEnum
                           : std::is_signed_v<T>     ? Kind::kSigned
                                                     : Kind::kUnsigned);
  }
}

}  // namespace patronus::contract
