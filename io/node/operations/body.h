// Reads a request's body as a JSON object and reports all mistakes at once.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "io/base/json/fields.h"
#include "io/contract/fields.h"
#include "io/contract/limits.h"
#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/media_type.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

[[nodiscard]] inline bool is_sent_as_json(const http::Request& request) {
  const std::string* type = request.header("content-type");
  return type != nullptr && http::is_json(*type);
}

[[nodiscard]] inline Problem not_json() {
  return Problem::unsupported_media_type("unsupported_media_type",
                                         "the body must be sent as UTF-8 encoded application/json");
}

struct BodyLimits {
  size_t bytes_max = limits::kAccountBodyBytesMax;
  size_t members_max = 64;  // and elements of lists
};
// Adds the errors that a table can't express. It is called also if fields are wrong (Fields::is_wrong).
using CheckBody = std::function<void(json::Fields& in)>;

[[nodiscard]] std::optional<Problem> read_by_table(const Call& call, const Object& table, void* body,
                                                   const CheckBody& check, BodyLimits most);

// Fills in a struct of the contract, or returns what is wrong.
template <typename Body>
[[nodiscard]] std::optional<Problem> read_into(Body& body, const Call& call, const CheckBody& check = nullptr,
                                               BodyLimits most = {}) {
  return read_by_table(call, contract::table_of<Body>(), &body, check, most);
}

}  // namespace patronus::api
