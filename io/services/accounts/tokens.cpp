#include "io/services/accounts/tokens.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "io/base/time_text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/api_token_text.h"
#include "io/services/accounts/service.h"
#include "io/services/keys/namespace_survey.h"

namespace patronus::api {
namespace {

void put_token(json::Writer& out, std::string_view id, const ApiToken& token) {
  out.field("id", id)
      .field("name", token.name)
      .field("role", role_text(token.role))
      .begin_array("namespaces");
  for (const std::string& ns : token.namespaces) out.value(ns);
  json::text_or_null(out.end(), "redis_namespace", token.redis_namespace);
  json::text_or_null(out, "etcd_namespace", token.etcd_namespace);
  if (token.hosts) {
    out.begin_array("hosts");
    for (const std::string& host : *token.hosts) out.value(host);
    out.end();
  } else {
    out.key("hosts").null();
  }
  out.field("certificates", token.keys.size());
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

Step list_tokens(AccountService& node, Call&, Now) {
  std::string text;
  json::Writer out(text);
  out.begin_object().begin_array("items");
  for (const auto& [id, token] : node.state.registry().tokens()) {
    put_token(out.begin_object(), id, token);
    time_or_null(out, "last_used_at", node.gateway.token_uses().last(node.state, id));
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
  std::string etcd_namespace;
  std::optional<std::vector<std::string>> hosts;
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
     {"etcd_namespace", optional(text(limits::kNamespaceBytesMax)),
      "Gives the token a namespace of its own for etcd's API. It permits only that, and the others that it "
      "names."},
     {"hosts", optional(list_of(kText, limits::kApiTokenHostsMax)),
      "Of the applications whose login it passes. Without it: none for the role member, and otherwise all."},
     {"expires_at", optional(kTime)}}};
const Object kCreatedToken{"", {{"token", kText, "For Authorization: Bearer."}}, &kToken};

std::string read_own_namespace(json::Fields& in, std::string_view field, size_t bytes_max) {
  const std::optional<std::string> name = in.optional_string(field, {.bytes_min = 1, .bytes_max = bytes_max});
  if (const auto fault = name ? namespace_fault(*name) : std::nullopt)
    in.error(field, "is '" + *name + "': " + *fault);
  return name.value_or("");
}

void read_hosts(json::Fields& in, NewToken& token) {
  token.hosts =
      in.optional_strings("hosts", limits::kApiTokenHostsMax, {.bytes_max = limits::kAddressBytesMax});
  if (!token.hosts) return;
  if (!token.namespaces.empty() || !token.redis_namespace.empty() || !token.etcd_namespace.empty())
    in.error("hosts", "can't be combined with namespaces: such a token is only for their keys");
  for (std::string& host : *token.hosts) {
    const std::optional<std::string> usual = host_in_url(without_stray_spaces(host));
    if (!usual) in.error("hosts", "has '" + host + "', which is no host such as wiki.example.org");
    host = usual.value_or("");
  }
}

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
    token.redis_namespace = read_own_namespace(in, "redis_namespace", limits::kRedisNamespaceBytesMax);
    token.etcd_namespace = read_own_namespace(in, "etcd_namespace", limits::kNamespaceBytesMax);
    read_hosts(in, token);
    const std::optional<std::string> expires = in.optional_string("expires_at", {.bytes_max = 64});
    if (!expires) return;
    const std::optional<int64_t> at = parse_time(*expires);
    if (!at) in.error("expires_at", "is a time such as 2030-01-31T12:00:00Z");
    if (at && *at <= now_ms) in.error("expires_at", "is in the past");
    token.expires_ms = at.value_or(0);
  });
}

Step create_token(AccountService& node, Call& call, Now now) {
  if (call.request.header("idempotency-key") != nullptr) {
    return Problem::bad_request("bad_header",
                                "Idempotency-Key is not supported here, since a secret is shown only once; "
                                "if the answer was lost, list "
                                "the tokens and revoke the new one");
  }
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  std::variant<NewToken, Problem> body = read_new_token(call.request, now_ms);
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  if (node.state.registry().tokens().size() >= limits::kApiTokensMax) {
    return Problem::conflict("too_many_tokens", "there are " + std::to_string(limits::kApiTokensMax) +
                                                    " tokens; revoke those that nobody uses");
  }
  auto& wanted = std::get<NewToken>(body);
  // A node of version 1 would store such a token, but could not decode it.
  if (wanted.role == UserRole::kMember || !wanted.redis_namespace.empty() || !wanted.etcd_namespace.empty()) {
    if (const auto refusal = refuse_version_one(node.state)) return *refusal;
  }
  const bool knows_hosts = node.state.version() >= protocol::kTokenHosts;
  if (wanted.hosts && !knows_hosts) return write_problem(refused(Outcome::kTooOld));
  if (wanted.role == UserRole::kMember && knows_hosts && !wanted.hosts) wanted.hosts.emplace();
  const ApiToken token{std::move(wanted.name),
                       wanted.role,
                       std::move(wanted.namespaces),
                       now_ms,
                       wanted.expires_ms,
                       call.caller->user,
                       std::move(wanted.redis_namespace),
                       std::move(wanted.etcd_namespace),
                       {},
                       std::move(wanted.hosts)};
  const std::set<std::string> known = overlapping_names(node.state);
  for (const std::string& overlap : overlapping_names(node.state, token)) {
    if (!known.contains(overlap))
      return Problem::conflict("name_overlaps",
                               overlap + ", so the two would share keys; choose another name");
  }
  const std::string secret = auth::new_api_token(node.crypto);
  const std::string id = auth::api_token_id(secret, node.crypto);
  std::string text;
  json::Writer out(text);
  put_token(out.begin_object(), id, token);
  out.field("token", secret).finish();
  return write_token(*call.caller, id, false, {StepKind::kPut, id, Blob(encode(token)), ""},
                     json_response(201, std::move(text)));
}

Step revoke_token(AccountService&, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::string& id = call.request.segments[3];
  if (key_fault(id)) return no_such_token();
  return write_token(*call.caller, id, true, {StepKind::kDelete, id, Blob(), ""}, no_content());
}

const Object kNewCertificate{"",
                             {{"key", text(limits::kKeyNameBytes),
                               "The SHA-256 of its public key's bits, in lower-case hexadecimal."}}};

Step add_certificate(AccountService& node, Call& call, Now) {
  const std::variant<std::string, Problem> body = read_body<std::string>(
      call.request, limits::kAccountBodyBytesMax, [](json::Fields& in, std::string& key) {
        key = in.required_string("key",
                                 {.bytes_min = limits::kKeyNameBytes, .bytes_max = limits::kKeyNameBytes});
        if (key.find_first_not_of("0123456789abcdef") != std::string::npos)
          in.error("key", "is not lower-case hexadecimal");
      });
  if (const auto* wrong = std::get_if<Problem>(&body)) return *wrong;
  const StateView& store = node.state;
  if (const auto refusal = refuse_version_one(store)) return *refusal;
  const std::string& id = call.request.segments[3];
  const ApiToken* present = store.api_token(id);
  if (present == nullptr) return no_such_token();
  ApiToken token = *present;
  if (std::ranges::find(token.keys, std::get<std::string>(body)) != token.keys.end()) return no_content();
  if (token.keys.size() == limits::kApiTokenKeysMax) {
    return Problem::conflict("too_many_certificates",
                             "the token has " + std::to_string(limits::kApiTokenKeysMax) +
                                 " certificates; add another token, and revoke this one once nobody uses it");
  }
  token.keys.push_back(std::get<std::string>(body));
  BatchOp op =
      settings_batch(kApiTokenNamespace, id, encode(token), revision_of_key(store, kApiTokenNamespace, id));
  return Write{write_by(*call.caller, std::move(op)), [](const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kOk) return no_content();
                 if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
                 return Problem::conflict("conflict", "the token has just changed; try again").with_retry();
               }};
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
    {.method = http::Method::kPost,
     .path = "/api/v1/tokens/{id}/certificates",
     .id = "addTokenCertificate",
     .summary = "Lets a client certificate stand for a token, in etcd's gRPC API",
     .description =
         "Its common name must be the token's id. Anybody may have signed it. It ends with the token.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kNewCertificate)},
     .results = {{204, "Added."}},
     .errors = {404, 409},
     .handler = add_certificate},
};

}  // namespace

Step own_token(const AccountService& node, const Caller& caller) {
  const ApiToken* token = node.state.api_token(caller.user);
  if (token == nullptr) return unauthorized("the token is unknown or was revoked");
  std::string text;
  json::Writer out(text);
  put_token(out.begin_object().begin_object("token"), caller.user, *token);
  out.finish();
  return json_response(200, std::move(text));
}

std::span<const Operation> token_operations() { return kTokenOperations; }

}  // namespace patronus::api
