#include "io/services/accounts/tokens.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/text.h"
#include "io/base/time_text.h"
#include "io/base/unicode.h"
#include "io/base/values/address.h"
#include "io/contract/accounts/sessions.h"
#include "io/node/operations/access.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/services/accounts/service.h"
#include "io/services/keys/namespace_survey.h"

namespace patronus::api {
namespace {

Problem no_such_token() { return Problem::not_found("not_found", "token not found"); }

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

Step list_tokens(AccountService& node, Call&, Now) {
  contract::List<contract::ListedToken> list;
  for (const auto& [id, token] : node.state.registry().tokens()) list.items.push_back(listed_token(node, id));
  return respond_with(list);
}

void check_own_namespace(json::Fields& in, std::string_view field, const std::string& name) {
  if (const auto fault = name.empty() ? std::nullopt : namespace_fault(name))
    in.error(field, "has the invalid value '" + name + "': " + *fault);
}

void take_hosts(json::Fields& in, contract::NewToken& token) {
  if (!token.hosts) return;
  if (!token.namespaces.empty() || !token.redis_namespace.empty() || !token.etcd_namespace.empty())
    in.error("hosts", "can't be combined with namespaces: a namespace-scoped token can only access keys");
  for (std::string& host : *token.hosts) {
    const std::optional<std::string> usual = host_in_url(without_stray_spaces(host));
    if (!usual)
      in.error("hosts", "contains '" + host + "', which is not a valid host name such as wiki.example.org");
    host = usual.value_or("");
  }
}

void check_new_token(json::Fields& in, contract::NewToken& token, int64_t now_ms) {
  if (in.has("namespaces") && !in.is_wrong("namespaces") && token.namespaces.empty())
    in.error("namespaces", "must not be empty; omit it to allow all namespaces");
  for (const std::string& ns : token.namespaces) {
    if (const auto fault = namespace_fault(ns))
      in.error("namespaces", "contains the invalid name '" + ns + "': " + *fault);
  }
  check_own_namespace(in, "redis_namespace", token.redis_namespace);
  check_own_namespace(in, "etcd_namespace", token.etcd_namespace);
  take_hosts(in, token);
  if (const auto at = parse_time(token.expires_at); at && *at <= now_ms)
    in.error("expires_at", "is in the past");
}

// An application may have no token at the moment, and then overlapping_names() doesn't know it.
std::optional<Problem> check_foreign_namespaces(const Registry& registry, const ApiToken& token) {
  for (int64_t number = 0; !token.redis_namespace.empty() && number < limits::kRedisDatabases; ++number) {
    const std::string ns = redis_database(token.redis_namespace, number);
    const std::string owner(registry.owner_of(ns));
    if (!owner.empty() && owner != token.redis_namespace)
      return Problem::conflict("name_overlaps", ns + " belongs to application " + owner +
                                                    ", so the two would share keys; choose another name");
  }
  return std::nullopt;
}

Step create_token(AccountService& node, Call& call, Now now) {
  if (call.request.header("idempotency-key") != nullptr) {
    return Problem::bad_request("bad_header",
                                "Idempotency-Key is not supported here because the secret is shown only "
                                "once; if the response was lost, list the tokens and revoke the new one");
  }
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  contract::NewToken wanted;
  const auto check = [&](json::Fields& in) { check_new_token(in, wanted, now_ms); };
  if (auto problem = read_into(wanted, call, check)) return std::move(*problem);
  if (node.state.registry().tokens().size() >= limits::kApiTokensMax) {
    return Problem::conflict("too_many_tokens", "the limit of " + std::to_string(limits::kApiTokensMax) +
                                                    " API tokens has been reached; revoke unused tokens");
  }
  const UserRole role = *role_of(wanted.role);
  if (role == UserRole::kMember && !wanted.hosts) wanted.hosts.emplace();
  const ApiToken token{std::move(wanted.name),
                       role,
                       std::move(wanted.namespaces),
                       now_ms,
                       parse_time(wanted.expires_at).value_or(0),
                       std::string(node.state.registry().user_behind(call.caller->user)),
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
  if (auto problem = check_foreign_namespaces(node.state.registry(), token)) return *problem;
  const std::string secret = auth::new_api_token(node.crypto);
  const std::string id = auth::api_token_id(secret, node.crypto);
  return write_token(*call.caller, id, false, {StepKind::kPut, id, Blob(encode(token)), ""},
                     respond_with(contract::CreatedToken{token_body(id, token), secret}, 201));
}

Step revoke_token(AccountService&, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::string& id = call.request.path_param("id");
  if (key_fault(id)) return no_such_token();
  return write_token(*call.caller, id, true, {StepKind::kDelete, id, Blob(), ""}, no_content());
}

Step confirm_token(AccountService&, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::string& id = call.request.path_param("id");
  if (id.size() > limits::kAccountIdBytesMax) return no_such_token();
  return write_for(call, ApplicationOp{ConfirmTokenOp{id, call.caller->user}},
                   [](const WriteResult& result, Now) -> Step {
                     if (result.outcome == Outcome::kOk) return no_content();
                     return result.outcome == Outcome::kNotFound ? no_such_token() : write_problem(result);
                   });
}

Step add_certificate(AccountService& node, Call& call, Now) {
  contract::TokenCertificate body;
  const auto check = [&](json::Fields& in) {
    if (!is_lower_hex(body.key)) in.error("key", "must be lower-case hexadecimal");
  };
  if (auto problem = read_into(body, call, check)) return std::move(*problem);
  const StateView& store = node.state;
  const std::string& id = call.request.path_param("id");
  const ApiToken* present = store.api_token(id);
  if (present == nullptr) return no_such_token();
  ApiToken token = *present;
  if (std::ranges::contains(token.keys, body.key)) return no_content();
  if (token.keys.size() == limits::kApiTokenKeysMax) {
    return Problem::conflict(
        "too_many_certificates",
        "the token already has the maximum of " + std::to_string(limits::kApiTokenKeysMax) +
            " certificates; create another token, and revoke this one once it is no longer in use");
  }
  token.keys.push_back(body.key);
  BatchOp op =
      settings_batch(kApiTokenNamespace, id, encode(token), revision_of_key(store, kApiTokenNamespace, id));
  return Write{
      write_by(*call.caller, std::move(op)), [](const WriteResult& result, Now) -> Step {
        if (result.outcome == Outcome::kOk) return no_content();
        if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
        return Problem::conflict("conflict", "the token was modified concurrently; try again").with_retry();
      }};
}

const Operation kTokenOperations[] = {
    {.route = contract::kListTokens,
     .id = "tokens",
     .summary = "List API tokens, without their secrets",
     .results = {{200, "The tokens."}},
     .handler = list_tokens},
    {.route = contract::kCreateToken,
     .id = "createToken",
     .summary = "Create an API token",
     .results = {{201, "The token. Its secret is shown only once."}},
     .errors = {404, 409},
     .handler = create_token},
    {.route = contract::kRevokeToken,
     .id = "revokeToken",
     .summary = "Revoke a token on all nodes",
     .results = {{204, "Revoked."}},
     .errors = {404},
     .handler = revoke_token},
    {.route = contract::kConfirmToken,
     .id = "confirmToken",
     .summary = "Confirm that a token is still needed, and take it over from its creator",
     .programs = Programs::kNone,
     .freshness = Freshness::kAny,
     .since = protocol::kClosedAccess,
     .results = {{204, "Confirmed."}},
     .errors = {404},
     .handler = confirm_token},
    {.route = contract::kAddTokenCertificate,
     .id = "addTokenCertificate",
     .summary = "Bind a client certificate to a token for the etcd gRPC API",
     .description = "The certificate's common name must be the token id. Any issuer is accepted. The "
                    "certificate is accepted only while the token is valid.",
     .results = {{204, "Added."}},
     .errors = {404, 409},
     .handler = add_certificate},
};

}  // namespace

std::string confirmation_reason(const StateView& store, const std::string& id, const ApiToken& token) {
  const Registry& registry = store.registry();
  const std::string_view creator = registry.user_behind(id);
  const bool is_vouched_for = creator.empty() || store.accounts().is_administrator(creator);
  if ((is_vouched_for && !token.is_kept) || token.cap || has_expired(token, store.base().stamp)) return "";
  const auto replaces_it = [&](const auto& other) {
    return other.second.created_wall_ms > token.created_wall_ms && other.second.name == token.name &&
           registry.application_of(other.second) == registry.application_of(token);
  };
  if (token.expires_wall_ms != 0 && !registry.application_of(token).empty()) {
    store.meter().add(registry.tokens().size());
    if (std::ranges::any_of(registry.tokens(), replaces_it)) return "";
  }
  if (is_vouched_for) return "was taken over from its creator";
  const User* user = store.accounts().user(creator);
  return user == nullptr ? "has outlived its creator"
                         : "was created by a user who is no longer an administrator";
}

contract::ListedToken listed_token(const View& node, const std::string& id) {
  const ApiToken& token = *node.state.api_token(id);
  return {token_body(id, token),
          {node.gateway.token_uses().last(node.state, id)},
          confirmation_reason(node.state, id, token)};
}

contract::Token token_body(const std::string& id, const ApiToken& token) {
  return {.id = id,
          .name = token.name,
          .role = std::string(role_text(token.role)),
          .namespaces = token.namespaces,
          .redis_namespace = token.redis_namespace,
          .etcd_namespace = token.etcd_namespace,
          .hosts = token.hosts,
          .certificates = token.keys.size(),
          .created_at = {token.created_wall_ms},
          .created_by = token.created_by,
          .expires_at = {token.expires_wall_ms},
          .capped_from = token.role != token.full_role() ? std::string(role_text(token.full_role())) : "",
          .suspended = token.is_suspended()};
}

Step own_token(const AccountService& node, const Caller& caller) {
  const ApiToken* token = node.state.api_token(caller.user);
  if (token == nullptr) return unauthorized("the token is unknown or has been revoked");
  return respond_with(contract::Me{.token = token_body(caller.user, *token)});
}

std::span<const Operation> token_operations() { return kTokenOperations; }

}  // namespace patronus::api
