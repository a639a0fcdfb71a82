// Requests about the settings of the cluster. Other timings would change what the checkers may expect, so a
// procedure tries those (sim/scenarios/procedures/settings.cpp).
#include <algorithm>
#include <iterator>

#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

model::Request if_settings_unchanged(const Draw& d, model::Request request) {
  // Each change writes all versions, which must fit into the simulator's smallest segment.
  constexpr size_t kVersionsMax = 40;
  if (d.state().cluster_settings.size() >= kVersionsMax) return {"GET /api/v1/cluster/config"};
  if (const int64_t modified = d.state().cluster_settings_modified; modified != 0 && d.chance(200))
    request.args["If-Match"] = '"' + std::to_string(d.near(modified)) + '"';
  return request;
}

model::Request draw_cluster_settings(Draw& d) {
  model::Json body = model::object();
  const auto sometimes = [&](const char* name, const std::string& text) {
    if (d.chance(500)) body = model::with(body, {{name, d.chance(200) ? model::Json() : model::Json(text)}});
  };
  sometimes("leader_zone", d.pick({"z1", "z2", "z3"}));
  sometimes("log_level", d.pick({"debug", "info", "warn", "error", "loud"}));
  sometimes("probe_interval", d.pick({"1s", "2s"}));
  sometimes("failover", d.pick({"fast", "standard"}));
  return if_settings_unchanged(d, {"PATCH /api/v1/cluster/config", {}, body});
}

model::Request draw_rollback(Draw& d) {
  const int64_t version = std::max<int64_t>(std::ssize(d.state().cluster_settings) - d.number(4), 0);
  return if_settings_unchanged(
      d, {"POST /api/v1/cluster/config/rollback", {}, model::object({{"version", version}})});
}

constexpr Choice kClusterChoices[] = {
    {3, draw_cluster_settings},
    {1, draw_rollback},
    {2, [](Draw& d) { return d.with_consistency({"GET /api/v1/cluster/config"}); }},
};

}  // namespace

std::span<const Choice> cluster_choices() { return kClusterChoices; }

}  // namespace patronus::sim
