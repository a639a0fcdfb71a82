// A *body* is a struct that is read and written as a JSON object. Its *table* (an Object) has a *row* (a
// Field) for each JSON field. The macros at the end declare a member and its row together (README.md):
//
//   struct Note {
//     BODY("Note");
//     std::string FIELD(text, contract::text(1, 200), "The content of the note.");
//     Time FIELD(read_at, kOrNull);
//   };
#pragma once

#include <cstddef>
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
  const void* sample = nullptr;  // the member's address in the sample body from which the table was built
};

struct Field {
  Field(const char* key, BoundMember bound, const char* about = "");
  Field(const char* key, BoundMember bound, const Schema& rules, const char* about = "");
  // A field without a member, only for the documentation. Another table reads and writes it.
  Field(std::string_view key, const Schema& whole, std::string_view about = {});

  // The field's member in a body of its table.
  [[nodiscard]] const void* in(const void* body) const { return static_cast<const char*>(body) + offset; }
  [[nodiscard]] void* in(void* body) const { return static_cast<char*>(body) + offset; }

  std::string_view name;
  Schema schema;
  std::string_view description;
  BoundMember member;
  static constexpr ptrdiff_t kUnanchored = -1;
  ptrdiff_t offset = kUnanchored;  // of the member in its body
};

struct Object {
  // `title` is its name in openapi.json; without one it is described in place. `first` is the table of the
  // struct's only base class.
  // NOLINTNEXTLINE(google-explicit-constructor): a table is returned as a list
  Object(std::string_view title, std::initializer_list<Field> rows = {}, const Object* first = nullptr,
         bool open = false);
  Object(std::initializer_list<Field> rows);

  std::string_view name;
  std::vector<Field> fields;
  const Object* base = nullptr;  // the base's table, whose fields this object has too
  bool is_open = false;          // the JSON object may have fields that aren't listed
};

// Computes each field's offset in its body. `table` must be the result of table() of the body at `sample`.
[[nodiscard]] Object anchored(Object&& table, const void* sample);
// Returns an unnamed table with the fields of both tables. `always` lists optional fields, separated by
// spaces, that become required.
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

// The only base class of a body, if that is a body too.
struct BaseBody {
  const Object* table = nullptr;
  bool is_included = false;
  std::string_view required = {};
};

// In openapi.json, the derived body refers to the base.
template <typename Base>
[[nodiscard]] BaseBody extends() {
  return {&table_of<Base>()};
}

// In openapi.json, the derived body repeats the base's fields. `required` lists optional fields of the base
// that the derived body always has.
template <typename Base>
[[nodiscard]] BaseBody includes(std::string_view required = {}) {
  return {&table_of<Base>(), true, required};
}

[[nodiscard]] Object make_table(std::vector<Field> rows, std::string_view title = {}, BaseBody base = {});

template <int>
struct RowNumber {};

template <typename Body, int... kNumbers>
std::vector<Field> declared_rows(Body& body) {
  if constexpr (requires { Body::row(body, RowNumber<sizeof...(kNumbers)>()); }) {
    return declared_rows<Body, kNumbers..., sizeof...(kNumbers)>(body);
  } else {
    return {Body::row(body, RowNumber<kNumbers>())...};
  }
}

}  // namespace patronus::contract

// Begins a body. The optional arguments are its name in openapi.json, and its BaseBody. The functions here
// are templates, so that only the files that use a table compile it.
#define BODY(...)                                                                                     \
  template <typename = void>                                                                          \
  ::patronus::contract::Object table() {                                                              \
    return ::patronus::contract::make_table(::patronus::contract::declared_rows(*this) __VA_OPT__(, ) \
                                                __VA_ARGS__);                                         \
  }                                                                                                   \
  static void row() = delete; /* hides the rows of a base */                                          \
  enum { kFirstRow = __COUNTER__ + 1 }

// A row for a member that is declared elsewhere, as in a struct of the core. The optional arguments, here and
// below, are the field's rules and its description.
#define ROW(key, member, ...)                                                                        \
  static ::patronus::contract::Field row(auto& body,                                                 \
                                         ::patronus::contract::RowNumber<__COUNTER__ - kFirstRow>) { \
    return {key, body.member __VA_OPT__(, ) __VA_ARGS__};                                            \
  }                                                                                                  \
  static_assert(true)

// A member and its row. FIELD_OR has a default other than {}, and FIELD_AS another name in JSON.
// NOLINTBEGIN(bugprone-macro-parentheses): `member` is a name
#define FIELD(member, ...) FIELD_OR(member, {} __VA_OPT__(, ) __VA_ARGS__)
#define FIELD_OR(member, initial, ...) \
  member = initial;                    \
  ROW(#member, member __VA_OPT__(, ) __VA_ARGS__)
#define FIELD_AS(key, member, ...) \
  member = {};                     \
  ROW(key, member __VA_OPT__(, ) __VA_ARGS__)
// NOLINTEND(bugprone-macro-parentheses)

namespace patronus::contract {

template <typename Body>
struct Replacement {
  Body wanted = {};
  Object table() { return as_replacement(wanted.table()); }
};

// A list that is returned in full, without paging.
template <typename Item>
struct List {
  BODY();
  std::vector<Item> FIELD(items);
};

// One page of a list. Unlike Page, it has no revision.
template <typename Item>
struct Slice {
  BODY();
  std::vector<Item> FIELD(items);
  std::string FIELD(cursor, kOrNull);
};

template <typename Item>
struct Page {
  BODY();
  std::vector<Item> FIELD(items);
  std::string FIELD(cursor, kOrNull);
  Index FIELD(revision);
};

}  // namespace patronus::contract
