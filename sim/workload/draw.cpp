#include "sim/workload/draw.h"

#include "sim/model/ownership.h"

namespace patronus::sim {

std::string Draw::space() const {
  if (state().applications.empty() || chance(600)) return pick_of(std::span(model::kSpaces).first(5));
  const auto& [name, application] = pick_of(state().applications);
  return pick_of(model::owned_spaces(name, application.fields));
}

std::string Draw::value(bool may_be_binary) const {
  if (profile.fills_quota && chance(700)) return std::string(2'000 + tape.choose(5'000), 'q');
  if (may_be_binary && chance(50)) return {"\xff\0\r\n", 4};
  if (chance(300)) return "v" + std::to_string(serial);
  return pick({"", "7", "-3", "two\r\n\"lines\"", "9223372036854775807"});
}

model::Key Draw::key_in(const std::string& space, const std::string& name) const {
  const model::Keys& keys = state().spaces.at(space);
  return keys.contains(name) ? keys.at(name) : model::Key();
}

model::Request Draw::paged(model::Request request) const {
  if (chance(500)) request.args["limit"] = std::to_string(1 + number(3));
  return request;
}

model::Request Draw::with_consistency(model::Request request) const {
  if (chance(400)) request.args["consistency"] = pick({"linearizable", "stale"});
  // For longer bounds a node would go on reading by itself, when the cluster must be calm.
  if (!request.args.contains("consistency") && chance(250))
    request.args["max_staleness"] = std::to_string(number(100)) + "ms";
  if (chance(200)) request.args["min_revision"] = std::to_string(model.revision());
  return request;
}

model::Request Draw::with_condition(model::Request request, const model::Rows& rows) const {
  const auto row = rows.find(request.args.at("id"));
  if (row != rows.end() && chance(400))
    request.args["If-Match"] = '"' + std::to_string(near(row->second.modified)) + '"';
  return request;
}

model::Request Draw::if_unchanged(model::Request request, const model::Rows& rows) const {
  const auto row = rows.find(request.args.begin()->second);
  if (row != rows.end() && chance(200))
    request.args["If-Match"] = '"' + std::to_string(near(row->second.modified)) + '"';
  return request;
}

// Worlds with few stored responses would evict them; sim/workload/client.h covers that.
model::Request Draw::idempotent(model::Request request) const {
  if (!profile.few_responses && chance(300))
    request.args["Idempotency-Key"] = chance(100) ? "reused" : "g" + std::to_string(serial);
  return request;
}

model::Request draw_from(Draw& d, std::span<const Choice> choices) {
  std::vector<const Choice*> lots;
  for (const Choice& choice : choices) lots.insert(lots.end(), choice.weight, &choice);
  return d.pick_of(lots)->draw(d);
}

}  // namespace patronus::sim
