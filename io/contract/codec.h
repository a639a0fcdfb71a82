// Reads and writes bodies as JSON, by their tables.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/result.h"
#include "io/base/json/fields.h"
#include "io/base/json/value.h"
#include "io/base/json/writer.h"
#include "io/contract/fields.h"

namespace patronus::contract {

// Adds the fields to an open object.
void write_fields(json::Writer& out, const Object& table, const void* body);
[[nodiscard]] std::string to_json(const Object& table, const void* body);

// Reads a request, and adds an error to `in` for each field that is missing or breaks its rules. The member
// of such a field keeps its value. Returns the cluster's version that the request needs.
protocol::Version read_fields(json::Fields& in, const Object& table, void* body);

// The fields that a response of every release has, with a value.
[[nodiscard]] std::vector<std::string_view> certain_fields(const Object& table);
// Fails unless the text is a JSON object with those fields. The message continues "it ...".
Result<> check_response(std::string_view text, const Object& table);

// Reads an answer, which may be of another release: unknown fields are ignored, no limit is checked, and the
// member of a field that is missing or has another type keeps its value.
void take_fields(const picojson::value& object, const Object& table, void* body);
// The same for a text. One that is no JSON has no fields.
void take_fields(std::string_view text, const Object& table, void* body);

template <typename Body>
void write(json::Writer& out, const Body& body) {
  write_fields(out.begin_object(), table_of<Body>(), &body);
  out.end();
}

template <typename Body>
[[nodiscard]] std::string to_json(const Body& body) {
  return to_json(table_of<Body>(), &body);
}

// take_fields() of a text or a picojson::value.
template <typename Body, typename Source>
[[nodiscard]] Body from_json(const Source& source) {
  Body body;
  take_fields(source, table_of<Body>(), &body);
  return body;
}

}  // namespace patronus::contract
