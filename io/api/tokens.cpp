#include "io/api/tokens.h"

#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "io/api/body.h"
#include "io/api/operations.h"
#include "io/api/responses.h"
#include "io/api/settings_keys.h"
#include "io/auth/api_token_text.h"
#include "io/base/time_text.h"

namespace patronus::api {
namespace {

void put_token(json::Writer& out, std::string_view id, const ApiToken& token) {
  out.field("id", id)
      .field("name", token.name)
      .field("role", role_text(token.role))
      .begin_array("namespaces");
  for (const std::string& ns : token.namespaces) out.value(ns);
  json::text_or_null(out.end(), "redis_namespace", token.redis_namespace);
  out.field("created_at", rfc3339(token.created_wall_ms)).field("created_by", token.created_by);
  time_or_null(out, "expires_at", token.expires_wall_ms);
}

Problem no_such_token() { return Problem::not_found("not_found", "there is no such token"); }

// Writes one key if it exists, or if it doesn't, and then responds.
Step write_token(const Caller& caller, const std::string& id, bool exists, BatchStep&& step,
                 http::Response&& response) {
  BatchOp op{std::string(kApiTokenNamespace), {}, {std::move(step)}, std::nullopt};
  op.compare.push_back(
      {id, CompareTarget::kExists, CompareRelation::kEqual, static_cast<uint64_t>(exists), Blob()});
  return Write{write_by(caller, std::move(op)),
               [response = std::move(response)](const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kOk) return response;
                 return result.outcome == Outcome::kCompareFailed ? no_such_token() : write_problem(result);
               }};
}

const Object kListedToken{
    "",
    {{"last_used_at", or_null(kTime), "A use at another node may show five minutes too early."}},
    &kToken};
const Object kTokenList{"", {{"items", list_of(kListedToken)}}};

Step list_tokens(Services& node, Call&, Now) {
  std::string text;
  json::Writer out(text);
  out.begin_object().begin_array("items");
  for (const auto& [id, token] : node.gateway.store().registry().tokens()) {
    put_token(out.begin_object(), id, token);
    time_or_null(out, "last_used_at", node.gateway.token_uses().last(node.gateway.store(), id));
    out.end();
  }
  out.finish();
  return json_response(200, std::move(text));
}

struct NewToken {
  std::string name;
  UserRole role = UserRole::kViewer;
  std::vector<std::string> namespaces;
  std::string redis_namespace;
  int64_t expires_ms = 0;
};
const Object kNewToken{
    "",
    {{"name", text(limits::kApiTokenNameBytesMax)},
     {"role", kRole},
     {"namespaces", optional(list_of(kText, limits::kApiTokenNamespacesMax)),
      "Permits only keys and locks in these namespaces. Without it: everything that the role permits."},
     {"redis_namespace", optional(text(limits::kRedisNamespaceBytesMax)),
      "Gives the token 16 Redis databases of its own: the namespaces NAME and NAME-1 to NAME-15. It permits "
      "only these, and `namespaces`."},
     {"expires_at", optional(kTime)}}};
const Object kCreatedToken{"", {{"token", kText, "For Authorization: Bearer."}}, &kToken};

std::variant<NewToken, Problem> read_new_token(const http::Request& request, int64_t now_ms) {
  return read_body<NewToken>(request, limits::kAccountBodyBytesMax, [&](json::Fields& in, NewToken& token) {
    token.name = in.required_string("name", {.bytes_min = 1, .bytes_max = limits::kApiTokenNameBytesMax});
    const std::string role = in.required_string("role", {.bytes_max = limits::kApiTokenNameBytesMax});
    if (const std::optional<UserRole> known = role_of(role)) {
      token.role = *known;
    } else if (in.has("role")) {
      in.error("role", "is member, viewer, operator or admin");
    }
    token.namespaces = in.optional_strings("namespaces", limits::kApiTokenNamespacesMax,
                                           {.bytes_min = 1, .bytes_max = limits::kNamespaceBytesMax})
                           .value_or(std::vector<std::string>{});
    if (in.has("namespaces") && token.namespaces.empty())
      in.error("namespaces", "names at least one; leave it out for a token that permits all of them");
    for (const std::string& ns : token.namespaces) {
      if (const auto fault = namespace_fault(ns)) in.error("namespaces", "has '" + ns + "': " + *fault);
    }
    if (const auto first = in.optional_string(
            "redis_namespace", {.bytes_min = 1, .bytes_max = limits::kRedisNamespaceBytesMax})) {
      if (const auto fault = namespace_fault(*first))
        in.error("redis_namespace", "is '" + *first + "': " + *fault);
      token.redis_namespace = *first;
    }
    const std::optional<std::string> expires = in.optional_string("expires_at", {.bytes_max = 64});
    if (!expires) return;
    const std::optional<int64_t> at = parse_time(*expires);
    if (!at) in.error("expires_at", "is a time such as 2030-01-31T12:00:00Z");
    if (at && *at <= now_ms) in.error("expires_at", "is in the past");
    token.expires_ms = at.value_or(0);
  });
}

Step create_token(Services& node, Call& call, Now now) {
  if (call.request.header("idempotency-key") != nullptr) {
    return Problem::bad_request("bad_header",
                                "Idempotency-Key is not supported here, since a secret is shown only once; "
                                "if the answer was lost, list "
                                "the tokens and revoke the new one");
  }
  const int64_t now_ms = node.node.cluster_stamp(now).wall_ms;
  std::variant<NewToken, Problem> body = read_new_token(call.request, now_ms);
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  if (node.gateway.store().registry().tokens().size() >= limits::kApiTokensMax) {
    return Problem::conflict("too_many_tokens", "there are " + std::to_string(limits::kApiTokensMax) +
                                                    " tokens; revoke those that nobody uses");
  }
  auto& wanted = std::get<NewToken>(body);
  // A node of version 1 would store such a token, but could not decode it.
  if (wanted.role == UserRole::kMember || !wanted.redis_namespace.empty()) {
    if (const auto refusal = refuse_version_one(node.gateway.store())) return *refusal;
  }
  const ApiToken token{std::move(wanted.name), wanted.role,       std::move(wanted.namespaces),     now_ms,
                       wanted.expires_ms,      call.caller->user, std::move(wanted.redis_namespace)};
  const std::string secret = auth::new_api_token(node.crypto);
  const std::string id = auth::api_token_id(secret, node.crypto);
  std::string text;
  json::Writer out(text);
  put_token(out.begin_object(), id, token);
  out.field("token", secret).finish();
  return write_token(*call.caller, id, false, {StepKind::kPut, id, Blob(encode(token)), ""},
                     json_response(201, std::move(text)));
}

Step revoke_token(Services&, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::string& id = call.request.segments[3];
  if (key_fault(id)) return no_such_token();
  return write_token(*call.caller, id, true, {StepKind::kDelete, id, Blob(), ""}, no_content());
}

const Operation kTokenOperations[] = {
    {.path = "/api/v1/tokens",
     .id = "tokens",
     .summary = "All tokens of programs, without their secrets",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The tokens.", object(kTokenList)}},
     .handler = list_tokens},
    {.method = http::Method::kPost,
     .path = "/api/v1/tokens",
     .id = "createToken",
     .summary = "Creates a token for a program",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kNewToken)},
     .results = {{201, "The token. Its secret is shown only now.", object(kCreatedToken)}},
     .errors = {404, 409},
     .handler = create_token},
    {.method = http::Method::kDelete,
     .path = "/api/v1/tokens/{id}",
     .id = "revokeToken",
     .summary = "Revokes a token on every node",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .results = {{204, "Revoked."}},
     .errors = {404},
     .handler = revoke_token},
};

}  // namespace

Step own_token(const Services& node, const Caller& caller) {
  const ApiToken* token = node.node.store().api_token(caller.user);
  if (token == nullptr) return unauthorized("the token is unknown or was revoked");
  std::string text;
  json::Writer out(text);
  put_token(out.begin_object().begin_object("token"), caller.user, *token);
  out.finish();
  return json_response(200, std::move(text));
}

std::span<const Operation> token_operations() { return kTokenOperations; }

}  // namespace patronus::api
