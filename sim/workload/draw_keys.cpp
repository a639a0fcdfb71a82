// Requests about keys, leases and locks over HTTP, and watches.
#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

using model::Json;
using model::object;
using model::Request;
using model::with;

// A path must be UTF-8.
Request about_a_key(const Draw& d, const std::string& method) {
  const std::string key = d.key();
  return {method + " /api/v1/state/{namespace}/{key}",
          {{"namespace", d.space()}, {"key", !key.contains('\xff') ? key : "b\x01"}}};
}

std::string draw_etag(const Draw& d, const Request& request) {
  const int64_t modified = d.key_in(request.args.at("namespace"), request.args.at("key")).modified;
  return '"' + std::to_string(std::max<int64_t>(d.near(modified), 1)) + '"';
}

// A lock, and mostly the fencing token of its holder.
std::pair<std::string, int64_t> draw_lock(const Draw& d) {
  if (d.state().locks.empty()) return {"shop/job", 1};
  const auto& [name, lock] = d.pick_of(d.state().locks);
  return {name, d.near(lock.fencing_token)};
}

Request draw_key_write(const Draw& d, const std::string& method) {
  Request request = about_a_key(d, method);
  if (d.chance(250)) request.args["If-Match"] = draw_etag(d, request);
  if (d.chance(d.state().locks.empty() ? 20 : 200)) {
    const auto [lock, token] = draw_lock(d);
    request.args.insert({{"lock", lock}, {"fencing_token", std::to_string(token)}});
  }
  return d.idempotent(request);
}

Request draw_put(Draw& d) {
  // The order of eviction shows only where several keys with a time to live meet.
  for (const char* space : model::kSpaces) {
    if (d.state().setting(space, "eviction") != Json("expiring") || !d.chance(400)) continue;
    return {"PUT /api/v1/state/{namespace}/{key}",
            {{"namespace", space},
             {"key", d.pick({"a", "ab", "b", "b/c"})},
             {"ttl_seconds", std::to_string(d.seconds())}},
            Json(d.value())};
  }
  Request request = draw_key_write(d, "PUT");
  request.body = Json(d.value());
  if (!request.args.contains("If-Match") && d.chance(100)) request.args["If-None-Match"] = "*";
  if (d.chance(300)) request.args["Content-Type"] = d.pick({"text/html", "application/json"});
  const int64_t life = d.number(5);
  if (life == 3 || (life == 2 && d.profile.small_quotas))
    request.args["ttl_seconds"] = std::to_string(d.seconds());
  if (life == 4) request.args["lease"] = model::lease_text(d.lease());
  return request;
}

Request draw_get(Draw& d) {
  Request request = d.with_consistency(about_a_key(d, "GET"));
  if (d.chance(500)) request.args["meta"] = "1";
  if (!request.args.contains("meta") && d.chance(500))
    request.args["revision"] = std::to_string(d.old_revision());
  if (d.chance(100)) request.args["If-None-Match"] = draw_etag(d, request);
  return request;
}

Request draw_list(Draw& d) {
  Request request{"GET /api/v1/state/{namespace}", {{"namespace", d.space()}}};
  if (d.chance(400)) request.args["prefix"] = d.prefix();
  if (d.chance(300)) request.args["keys_only"] = "1";
  if (d.chance(400)) request.args["revision"] = std::to_string(d.old_revision());
  return d.with_consistency(d.paged(request));
}

Json draw_batch_comparison(const Draw& d, const std::string& space) {
  const std::string name = d.key();
  const model::Key key = d.key_in(space, name);
  const std::string target = d.pick({"exists", "version", "mod_revision", "value", "lock"});
  const Json compare =
      object({{"key", name}, {"target", target}, {"op", d.pick({"=", "=", "!=", "<", ">"})}});
  if (target == "exists") return with(compare, {{"value", d.chance(500)}});
  if (target == "value") return with(compare, {{"value", d.pick({"", "7", "v"})}});
  if (target != "lock")
    return with(compare, {{"value", d.near(target == "version" ? key.version : key.modified)}});
  const auto [lock, token] = draw_lock(d);
  return with(compare, {{"key", lock}, {"value", token}});
}

model::List draw_batch_steps(const Draw& d, bool is_idempotent) {
  model::List steps;
  for (int64_t left = d.number(4); left > 0; --left) {
    const std::string op = d.pick({"put", "put", "get", "delete", "delete_prefix"});
    // A stored response can't have large values.
    if (op == "get" && is_idempotent && d.profile.fills_quota) continue;
    Json step = object({{"op", op}, {"key", op == "delete_prefix" ? d.prefix() : d.key()}});
    const int64_t option = op == "put" ? d.number(6) : 0;
    if (op == "put") step = with(step, {{"value", d.value(false).substr(0, 3'000)}});
    if (option == 3) step = with(step, {{"ttl_seconds", d.seconds()}});
    if (option == 4) step = with(step, {{"lease", model::lease_text(d.lease())}});
    if (option == 5) step = with(step, {{"content_type", "text/html"}});
    steps.push_back(step);
  }
  return steps;
}

Request draw_batch(Draw& d) {
  Request request = d.idempotent({"POST /api/v1/state/{namespace}/batch", {{"namespace", d.space()}}});
  const bool is_idempotent = request.args.contains("Idempotency-Key");
  model::List compares;
  for (int64_t left = d.number(3); left > 0; --left)
    compares.push_back(draw_batch_comparison(d, request.args.at("namespace")));
  request.body = object({{"compare", compares}, {"then", draw_batch_steps(d, is_idempotent)}});
  if (d.chance(500)) request.body = with(request.body, {{"else", draw_batch_steps(d, is_idempotent)}});
  return request;
}

Request about_a_lease(const Draw& d, const std::string& method) {
  return {method + " /api/v1/leases/{id}", {{"id", model::lease_text(d.lease())}}};
}

Request draw_acquire(Draw& d) {
  return {"POST /api/v1/locks/{namespace}/{name}",
          {{"namespace", d.pick({"shop", "etcd"})}, {"name", d.pick({"job", "a/b"})}},
          object({{"lease", model::lease_text(d.lease())}})};
}

Request draw_release(Draw& d) {
  const auto [lock, token] = draw_lock(d);
  const size_t slash = lock.find('/');
  return d.idempotent({"DELETE /api/v1/locks/{namespace}/{name}",
                       {{"namespace", lock.substr(0, slash)},
                        {"name", lock.substr(slash + 1)},
                        {"fencing_token", std::to_string(token)}}});
}

constexpr Choice kKeyChoices[] = {
    {5, draw_put},   {2, [](Draw& d) { return draw_key_write(d, "DELETE"); }}, {4, draw_get}, {2, draw_list},
    {3, draw_batch},
};

constexpr Choice kLeaseChoices[] = {
    {3,
     [](Draw& d) {
       return d.idempotent({"POST /api/v1/leases", {}, object({{"ttl_seconds", d.seconds()}})});
     }},
    {1, [](Draw& d) { return about_a_lease(d, "GET"); }},
    {2, [](Draw& d) { return d.idempotent(about_a_lease(d, "POST")); }},
    {1, [](Draw& d) { return d.idempotent(about_a_lease(d, "DELETE")); }},
    {3, draw_acquire},
    {1, draw_release},
    {1,
     [](Draw& d) {
       return d.paged({"GET /api/v1/locks/{namespace}", {{"namespace", d.pick({"shop", "etcd"})}}});
     }},
};

}  // namespace

std::span<const Choice> key_choices() { return kKeyChoices; }
std::span<const Choice> lease_choices() { return kLeaseChoices; }

Request draw_watch(Draw& draw) {
  const int64_t kind = draw.number(4);
  if (kind == 1) {
    const std::string space = draw.space();
    const model::List watches{object({{"namespace", space}, {"prefix", draw.prefix()}}),
                              object({{"namespace", draw.space()}})};
    return {"POST /api/v1/state/watch", {{"_namespace", space}}, object({{"watches", watches}})};
  }
  if (kind == 2) {
    Json watch = with(draw_etcd_range(draw), {{"prev_kv", draw.chance(500)}});
    if (draw.chance(300))
      watch = with(watch, {{"filters", model::List{Json(draw.pick({"NOPUT", "NODELETE"}))}}});
    return {"POST /v3/watch", {}, object({{"create_request", watch}})};
  }
  // A small audit log drops records before they are sent.
  if (kind == 3 && !draw.profile.has_low(Ceiling::kAuditRecords)) {
    return {"GET /api/v1/ws/events",
            {{"Connection", "Upgrade"},
             {"Upgrade", "websocket"},
             {"Sec-WebSocket-Version", "13"},
             {"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="}}};
  }
  return {"GET /api/v1/state/{namespace}/watch",
          {{"namespace", draw.space()}, {"prefix", draw.chance(300) ? draw.prefix() : ""}}};
}

}  // namespace patronus::sim
