#include "io/contract/fields.h"

#include <utility>

#include "io/base/text.h"

namespace patronus::contract {

namespace {

// Completes the schema with what follows from the member's C++ type, such as the JSON type.
Schema completed(Schema schema, const Binding& binding) {
  static const Object kOpen("", {}, nullptr, true);
  switch (binding.kind) {
    case Binding::Kind::kMaybe:
      schema.is_nullable |= !schema.is_optional || binding.item->kind == Binding::Kind::kMaybe;
      return completed(schema, *binding.item);
    case Binding::Kind::kList:
      return completed(list_of(schema, schema.items_max), *binding.item);
    case Binding::Kind::kObject:
      schema.object = &binding.object();
      [[fallthrough]];
    case Binding::Kind::kMap:
      schema.type = Type::kObject;
      if (schema.object == nullptr) schema.object = &kOpen;
      break;
    case Binding::Kind::kUnixMs:
      schema.format = kTime.format;
      [[fallthrough]];
    case Binding::Kind::kString:
    case Binding::Kind::kEnum:
      schema.type = Type::kText;
      break;
    case Binding::Kind::kSigned:
    case Binding::Kind::kUnsigned:
      schema.type = schema.format == kTime.format ? Type::kText : Type::kInteger;
      break;
    case Binding::Kind::kJson:
      if (schema.type == Type::kNone) schema.type = Type::kAny;
      break;
    case Binding::Kind::kDouble:
      schema.type = Type::kNumber;
      break;
    case Binding::Kind::kBool:
      schema.type = Type::kBoolean;
  }
  return schema;
}

}  // namespace

Field::Field(const char* key, BoundMember bound, const char* about) : Field(key, bound, {}, about) {}

Field::Field(const char* key, BoundMember bound, const Schema& rules, const char* about)
    : name(key), schema(completed(rules, *bound.binding)), description(about), member(bound) {
  if (schema.has_default && schema.type == Type::kInteger && bound.binding->get != nullptr)
    schema.standard = bound.binding->get(bound.sample);
}

Field::Field(std::string_view key, const Schema& whole, std::string_view about)
    : name(key), schema(whole), description(about) {}

Object::Object(std::string_view title, std::initializer_list<Field> rows, const Object* first, bool open)
    : name(title), fields(rows), base(first), is_open(open) {}

Object::Object(std::initializer_list<Field> rows) : fields(rows) {}

Object anchored(Object&& table, const void* sample) {
  for (Field& field : table.fields) {
    // Rows that were copied from a base's table have their offsets already.
    if (field.offset == Field::kUnanchored)
      field.offset = static_cast<const char*>(field.member.sample) - static_cast<const char*>(sample);
  }
  return std::move(table);
}

Object joined_tables(Object&& first, const Object& second, std::string_view always) {
  first.name = {};
  first.fields.insert(first.fields.end(), second.fields.begin(), second.fields.end());
  for (const std::string& name : list_items(always)) {
    for (Field& field : first.fields) {
      if (field.name != name) continue;
      field.schema.is_optional = false;
      // The field may have been optional because an earlier release doesn't send it.
      field.schema.is_later = true;
    }
  }
  return std::move(first);
}

Object make_table(std::vector<Field> rows, std::string_view title, BaseBody base) {
  Object table("", {}, base.is_included ? nullptr : base.table);
  table.fields = std::move(rows);
  if (base.is_included) table = joined_tables(Object(*base.table), table, base.required);
  table.name = title;
  return table;
}

Object as_replacement(Object&& table) {
  table.name = {};
  for (Field& field : table.fields) {
    field.schema.has_default = true;
    if (!field.schema.is_read_only) continue;
    field.description = "Ignored.";
    if (field.schema.type == Type::kObject) field.schema.type = Type::kAny;
  }
  return std::move(table);
}

}  // namespace patronus::contract
