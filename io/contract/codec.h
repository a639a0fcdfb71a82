// Converts between JSON and bodies: the structs of requests and responses. A body's table (fields.h) lists
// its fields.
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

// Parses a request strictly. For each field that is missing or invalid, adds an error to `in` and leaves the
// member unchanged. Returns the lowest cluster version that supports the request.
protocol::Version read_fields(json::Fields& in, const Object& table, void* body);

// The names of the fields that are present and not null in the responses of every release.
[[nodiscard]] std::vector<std::string_view> certain_fields(const Object& table);
// Fails unless the text is a JSON object with all certain_fields(). The message has no subject: "is not a
// JSON object".
Result<> check_response(std::string_view text, const Object& table);

// Parses a response leniently, since it may come from another release. Ignores unknown fields and checks no
// limits. If a field is missing or has the wrong type, its member is unchanged.
void take_fields(const picojson::value& object, const Object& table, void* body);
// The same for unparsed JSON. Invalid JSON leaves the body unchanged.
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

// Parses a response with take_fields(). `source` is a text or a picojson::value.
template <typename Body, typename Source>
[[nodiscard]] Body from_json(const Source& source) {
  Body body;
  take_fields(source, table_of<Body>(), &body);
  return body;
}

}  // namespace patronus::contract
