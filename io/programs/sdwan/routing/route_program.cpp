#include "io/programs/sdwan/routing/route_program.h"

#include "io/base/json/writer.h"

namespace patronus::ctl::routing {
namespace {

void write_program_route(json::Writer& out, const PairRoute& route) {
  const DesiredPair& pair = *route.pair;
  out.begin_object().field("network", route.network.text());
  out.field("policy", pair.key.policy).field("policy_name", pair.policy_name);
  out.field("peer", pair.key.peer).field("peer_name", pair.peer_name);
  if (pair.path) {
    const PathInUse& path = *pair.path;
    out.begin_object("path")
        .field("id", path.id)
        .field("line", path.line)
        .field("interface_type", path.line_type);
    json::text_or_null(out, "gateway", path.gateway);
    json::text_or_null(out, "interface", path.interface);
    out.field("peer_line", path.peer_line);
    json::text_or_null(out, "peer_address", path.peer_address);
    out.end();
  } else {
    out.key("path").null();
  }
  out.end();
}

std::string program_input(const RouteBatch& batch) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("site", batch.site).field("site_name", batch.site_name);
  out.field("complete", batch.is_complete).begin_array("routes");
  for (const PairRoute& route : batch.routes) write_program_route(out, route);
  out.end().begin_array("exceptions");
  for (const Network& network : batch.exceptions) out.value(network.text());
  out.end().field("keep_exceptions", batch.keeps_address_exceptions).finish();
  return text;
}

}  // namespace

BatchResult RouteProgram::apply(const RouteBatch& batch) {
  const std::string input = program_input(batch);
  if (options_.dry_run) return {.log = {"dry run: " + options_.program + " would receive " + input}};
  const ProgramResult result = run_({options_.program}, input + "\n");
  if (!result.error.empty()) return {.error = failure_of(result)};
  return {.log = {options_.program + " accepted " + std::to_string(batch.routes.size()) +
                  (batch.routes.size() == 1 ? " route" : " routes")}};
}

}  // namespace patronus::ctl::routing
