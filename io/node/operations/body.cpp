#include "io/node/operations/body.h"

#include <variant>

#include "io/base/json/json.h"
#include "io/contract/codec.h"
#include "io/node/operations/responses.h"

namespace patronus::api {

std::optional<Problem> read_by_table(const Call& call, const Object& table, void* body,
                                     const CheckBody& check, BodyLimits most) {
  if (!is_sent_as_json(call.request)) return not_json();
  const std::variant<picojson::value, json::Error> parsed =
      json::parse(json::without_mark(call.request.body),
                  {.bytes_max = most.bytes_max, .depth_max = 4, .members_max = most.members_max});
  if (const auto* error = std::get_if<json::Error>(&parsed))
    return Problem::bad_request("malformed_json",
                                error->reason + " at byte " + std::to_string(error->offset));
  json::Fields in(std::get<picojson::value>(parsed));
  const protocol::Version needed = contract::read_fields(in, table, body);
  if (check && in.is_object()) check(in);
  if (in.finish()) return needed > call.cluster_version ? std::optional(upgrade_pending()) : std::nullopt;
  constexpr const char* kDetail = "the body has fields that won't do";
  return (in.only_invalid() ? Problem::invalid("invalid_fields", kDetail)
                            : Problem::bad_request("bad_fields", kDetail))
      .with_errors(in.errors());
}

}  // namespace patronus::api
