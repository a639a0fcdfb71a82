// A body of the API is a struct with a table of its fields (README.md).
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/base/types.h"
#include "io/contract/binding.h"
#include "io/contract/schema.h"

namespace patronus::contract {

// A member of a body, or of a struct within it.
struct BoundMember {
  BoundMember() = default;
  template <typename T>
    requires(!std::is_const_v<T> && !std::is_same_v<T, BoundMember> && !std::is_same_v<T, Schema>)
  // NOLINTNEXTLINE(google-explicit-constructor): a row names its member and nothing else
  BoundMember(T& member) : binding(&kBinding<T>), sample(&member) {}

  const Binding* binding = nullptr;
  const void* sample = nullptr;  // in the body from which the table was made
};

struct Field {
  Field(const char* key, BoundMember bound, const char* about = "");
  Field(const char* key, BoundMember bound, const Schema& rules, const char* about = "");
  // Without a member it only describes: for a body whose fields another table has.
  Field(std::string_view key, const Schema& whole, std::string_view about = {});

  std::string_view name;
  Schema schema;
  std::string_view description;
  BoundMember member;
};

struct Object {
  // `title` is its name in openapi.json; without one it is described in place. `first` is the table of the
  // struct's only base class.
  // NOLINTNEXTLINE(google-explicit-constructor): a table is returned as a list
  Object(std::string_view title, std::initializer_list<Field> rows = {}, const Object* first = nullptr,
         bool open = false);
  Object(std::initializer_list<Field> rows);

  // The member of one of its fields in a body.
  [[nodiscard]] const void* in(const void* body, const Field& field) const;
  [[nodiscard]] void* in(void* body, const Field& field) const;

  std::string_view name;
  std::vector<Field> fields;
  const Object* base = nullptr;  // an object whose fields it has too
  bool is_open = false;          // it may have other fields
  const void* sample = nullptr;  // a body with all defaults
};

// Completes the table that `sample` has returned.
[[nodiscard]] Object anchored(Object&& table, const void* sample);
// The fields of both, without a name. The optional ones that `always` lists, separated by spaces, are
// required.
[[nodiscard]] Object joined_tables(Object&& first, const Object& second, std::string_view always = {});
// The table of a request that replaces an object: it may leave out any field.
[[nodiscard]] Object as_replacement(Object&& table);

template <typename T>
const Object& table_of() {
  static T sample;
  static const Object kTable = anchored(sample.table(), &sample);
  return kTable;
}

template <typename T>
[[nodiscard]] Schema object() {
  return object(table_of<T>());
}

template <typename Body>
struct Replacement {
  Body wanted = {};
  Object table() { return as_replacement(wanted.table()); }
};

// A list that is answered whole.
template <typename Item>
struct List {
  std::vector<Item> items = {};
  Object table() { return {{"items", items}}; }
};

// A page that names no revision.
template <typename Item>
struct Slice {
  std::vector<Item> items = {};
  std::string cursor = {};
  Object table() { return {{"items", items}, {"cursor", cursor, kOrNull}}; }
};

template <typename Item>
struct Page {
  std::vector<Item> items = {};
  std::string cursor = {};
  Index revision = {};
  Object table() { return {{"items", items}, {"cursor", cursor, kOrNull}, {"revision", revision}}; }
};

}  // namespace patronus::contract
