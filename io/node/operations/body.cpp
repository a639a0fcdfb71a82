#include "io/node/operations/body.h"

#include <algorithm>

#include "io/base/json/json.h"
#include "io/contract/codec.h"
#include "io/node/operations/responses.h"

namespace patronus::api {
namespace {

// Every body may be nested this deeply, so that a value of the wrong type gets an error that names its field.
constexpr size_t kBodyDepthMin = 4;

// The maximum nesting depth of objects and lists in a body with this schema.
size_t depth_of(const Object& table) {
  size_t depth = table.base != nullptr ? depth_of(*table.base) : 1;
  for (const contract::Field& field : table.fields) {
    const Schema& schema = field.schema;
    const size_t inner = schema.object != nullptr ? depth_of(*schema.object) : 0;
    depth = std::max(depth, inner + (schema.is_list ? 2 : 1));
  }
  return depth;
}

}  // namespace

std::optional<Problem> read_by_table(const Call& call, const Object& table, void* body,
                                     const CheckBody& check, BodyLimits most) {
  if (!is_sent_as_json(call.request)) return not_json();
  const auto parsed = json::parse(json::without_mark(call.request.body),
                                  {.bytes_max = most.bytes_max,
                                   .depth_max = std::max(kBodyDepthMin, depth_of(table)),
                                   .members_max = most.members_max});
  if (const auto* error = parsed.if_error())
    return Problem::bad_request("malformed_json",
                                error->reason + " at byte " + std::to_string(error->offset));
  json::Fields in(*parsed);
  const protocol::Version needed = contract::read_fields(in, table, body);
  if (check && in.is_object()) check(in);
  if (in.finish()) return needed > call.cluster_version ? std::optional(upgrade_pending()) : std::nullopt;
  constexpr const char* kDetail = "the request body contains invalid fields";
  return (in.only_invalid() ? Problem::invalid("invalid_fields", kDetail)
                            : Problem::bad_request("bad_fields", kDetail))
      .with_errors(in.errors());
}

}  // namespace patronus::api
