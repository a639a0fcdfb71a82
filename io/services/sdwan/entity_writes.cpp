#include "io/services/sdwan/entity_writes.h"

#include "io/base/json/writer.h"
#include "io/services/sdwan/probes/overlaps.h"

namespace patronus::api {
namespace {

// For an entity that was deleted meanwhile: a repeated write with the same Idempotency-Key still gets its
// result.
http::Response id_and_revision(const WriteResult& result) {
  std::string body;
  json::Writer out(body);
  out.begin_object().field("id", result.id).field("mod_revision", result.record.mod_revision.value).finish();
  return json_response(200, std::move(body));
}

}  // namespace

Step get_entity(const EntityKind& kind, SdwanService& node, const http::Request& request, Now now) {
  std::optional<http::Response> response = kind.response(node, request.path_param("id"), now);
  return response ? Step(std::move(*response)) : Step(no_such(kind.noun));
}

std::optional<Problem> overlap_problem(SdwanService& node, const ImportPlan<PolicyFields>& plan) {
  if (plan.outcome != Outcome::kOk) return std::nullopt;
  const std::optional<sdwan::Overlap> overlap =
      sdwan::first_new_overlap(node.state.tables(), plan, node.gateway.meter());
  if (!overlap) return std::nullopt;
  return Problem::conflict(
      "policy_overlap",
      overlap->text + "; assign different priorities to the two policies (the lower number wins)");
}

Step put_entity(const EntityKind& kind, SdwanService& node, Call& call, TableOp op) {
  const auto written = [&kind, &node](const WriteResult& result, Now now) -> Step {
    if (result.outcome != Outcome::kOk) return table_problem(std::string(kind.noun), result);
    http::Response response = kind.response(node, result.id, now).value_or(id_and_revision(result));
    response.status = result.created ? 201 : 200;
    if (result.created)
      response.headers.push_back({"Location", "/api/v1/" + std::string(kind.table) + "/" + result.id});
    return response;
  };
  return write_for(call, std::move(op), written);
}

}  // namespace patronus::api
