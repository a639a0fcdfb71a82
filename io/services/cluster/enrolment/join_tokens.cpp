#include "io/services/cluster/enrolment/join_tokens.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "io/base/json/base64.h"
#include "io/base/values/address.h"
#include "io/node/operations/body.h"
#include "io/node/operations/inviters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/secret.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/records/balancer_names.h"
#include "io/services/cluster/records/join_records.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

using contract::InvitationKind;

std::string join_token_key(const std::string& id) { return std::string(kTokenPrefix) + id; }

// Derives an id that is short enough to type. The record stores the full code, a hash of the secret.
std::string short_token_id(const std::string& code) {
  return to_hex(Reader(json::base64url_decode(code).value_or("")).u64());
}

bool is_valid_token(const View& node, const StoredToken& token, Now now) {
  return token.expires_ms > node.cluster_stamp(now).wall_ms && may_still_invite(node.state, token.inviter);
}

std::optional<std::pair<std::string, StoredToken>> find_join_token(const View& node,
                                                                   const std::string& secret, Now now) {
  const std::string code = auth::join_token_id(secret, node.crypto);
  for (const std::string& id : {short_token_id(code), code}) {
    std::optional<StoredToken> token = stored_token(node.state, id);
    if (token && (id == code || auth::equal_secret(token->code, code)) && is_valid_token(node, *token, now))
      return std::pair(id, std::move(*token));
  }
  return std::nullopt;
}

// With a certificate for a node's name, a load balancer could impersonate that node, and steal the invitation
// of a joining node.
std::optional<Problem> refuse_names_of_nodes(const View& node, std::vector<std::string> names) {
  // An invalid name is left unchanged.
  const auto normalize = [](std::string& name) { (void)normalize_front_host(name); };
  std::vector<std::string> of_nodes{"localhost", "127.0.0.1", "::1"};
  for (const Member& member : node.gateway.configuration().members) {
    of_nodes.push_back(member.id);
    for (const std::string& text : {member.api_address, member.peer_address}) {
      if (const std::optional<Address> address = parse_address(text)) of_nodes.push_back(address->host);
    }
  }
  std::ranges::for_each(names, normalize);
  std::ranges::for_each(of_nodes, normalize);
  const auto taken = std::ranges::find_if(
      of_nodes, [&](const std::string& name) { return names_not_covered({name}, names).empty(); });
  if (taken == of_nodes.end()) return std::nullopt;
  return Problem::forbidden("name_of_node",
                            "a load balancer invitation can't be used to obtain a certificate for " + *taken +
                                ", which points to a node; on a node's machine, patronusctl balancer setup "
                                "does not require an invitation");
}

contract::InvitationView view_of_token(std::string id, const StoredToken& token) {
  contract::InvitationView view{
      .id = std::move(id),
      .kind = token.is_for_balancers ? InvitationKind::kBalancer : InvitationKind::kNode,
      .count = token.count,
      .used_by = {},
      .expires_at = {token.expires_ms}};
  for (const TokenUse& use : token.uses) view.used_by.push_back(use.name);
  return view;
}

Step create_join_token(View& node, Call& call, Now now) {
  contract::InvitationRequest request;
  if (!call.request.body.empty() && call.request.body != "{}") {
    if (auto wrong = read_into(request, call)) return std::move(*wrong);
  }
  const std::optional<StoredAuthority> authority = stored_authority(node.state);
  const Configuration& configuration = node.gateway.configuration();
  if (!authority || configuration.empty()) return no_node_authority();
  auth::JoinToken token{node.crypto.random(auth::kJoinSecretBytes), authority->pin, {}};
  for (const Member& member : configuration.members) token.endpoints.push_back(member.api_address);
  const int64_t life_ms = request.expires_in_seconds
                              ? static_cast<int64_t>(*request.expires_in_seconds) * 1000
                              : in_ms(limits::kJoinTokenLife);
  StoredToken stored{.expires_ms = node.cluster_stamp(now).wall_ms + life_ms,
                     .is_for_balancers = request.kind == InvitationKind::kBalancer,
                     .count = static_cast<uint32_t>(request.count.value_or(1)),
                     .inviter = inviter_for(node.state, *call.caller)};
  std::string id = auth::join_token_id(token.secret, node.crypto);
  stored.code = std::exchange(id, short_token_id(id));
  JoinChange change(node.state);
  change.put(join_token_key(id), encode(stored));
  size_t valid = 0;
  for (const auto& [key, other] : stored_tokens(node.state)) {
    if (is_valid_token(node, other, now))
      ++valid;
    else if (change.batch().then.size() < limits::kBatchOpsMax)
      change.erase(key);
  }
  if (valid >= limits::kJoinTokensMax) {
    return Problem::too_many_requests(
        "too_many_join_tokens",
        "there are already " + std::to_string(valid) +
            " join tokens; use one of them, or revoke one with patronusctl node uninvite ID",
        1);
  }
  const contract::Invitation body{view_of_token(id, stored), auth::format_join_token(token)};
  return Write{write_by(*call.caller, change.batch()),
               [response = respond_with(body, 201)](const WriteResult& result, Now) -> Step {
                 return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
               }};
}

Step list_join_tokens(View& node, Call&, Now now) {
  contract::List<contract::InvitationView> list;
  for (const auto& [key, token] : stored_tokens(node.state)) {
    if (is_valid_token(node, token, now))
      list.items.push_back(view_of_token(key.substr(kTokenPrefix.size()), token));
  }
  std::ranges::stable_sort(list.items, {}, [](const auto& view) { return view.expires_at.unix_ms; });
  return respond_with(list);
}

Step revoke_join_token(View& node, Call& call, Now now) {
  const auto plan = [&node, id = call.request.path_param("id")](JoinChange& change,
                                                                Now) -> Checked<JoinResponder> {
    if (!stored_token(node.state, id))
      return Problem::not_found("not_found", "invitation not found; see patronusctl node invitations");
    change.erase(join_token_key(id));
    return [](Now) -> Step { return no_content(); };
  };
  return write_planned(node.state, call.caller, plan, now);
}

const Operation kJoinTokenOperations[] = {
    {.route = contract::kCreateJoinToken,
     .id = "createJoinToken",
     .summary = "Create a join token; by default it admits one machine and expires in one hour",
     .description = "Returns 409 if the cluster has no node CA (PATRONUS_NODE_CA).",
     .body = {.schema = object<contract::InvitationRequest>(), .is_optional = true},
     .results = {{201, "The token. It is shown only once."}},
     .errors = {409},
     .handler = create_join_token},
    {.route = contract::kListJoinTokens,
     .id = "joinTokens",
     .summary = "List unexpired join tokens, without their secrets",
     .results = {{200, "The tokens, earliest expiry first."}},
     .handler = list_join_tokens},
    {.route = contract::kRevokeJoinToken,
     .id = "revokeJoinToken",
     .summary = "Revoke a join token; machines that have already joined are not affected",
     .results = {{204, "Revoked."}},
     .errors = {404},
     .handler = revoke_join_token},
};

}  // namespace

Problem invalid_join_token() {
  return Problem::unauthenticated("invalid_join_token",
                                  "the join token is unknown, used up, revoked or expired; create a new one "
                                  "with patronusctl node invite");
}

std::optional<std::string> invitation_in(const View& node, const http::Request& request, Now now) {
  const auto encoded = authorization_of(request, "join");
  std::optional<std::string> secret = encoded ? json::base64url_decode(*encoded) : std::nullopt;
  const bool is_valid =
      secret && secret->size() == auth::kJoinSecretBytes && find_join_token(node, *secret, now);
  return is_valid ? secret : std::nullopt;
}

std::optional<Problem> use_invitation(const View& node, const InvitedMachine& machine, JoinChange& change,
                                      Now now) {
  auto found = find_join_token(node, machine.secret, now);
  if (!found) return invalid_join_token();
  auto& [id, token] = *found;
  if (token.is_for_balancers && machine.kind == InvitationKind::kNode && !MUTANT(kSecretForBalancers)) {
    return Problem::forbidden("invitation_for_balancer",
                              "this invitation is for load balancers: use it with patronusctl balancer setup "
                              "--join TOKEN, or create a node invitation with patronusctl node invite");
  }
  if (token.is_for_balancers && machine.kind == InvitationKind::kBalancer) {
    if (auto refusal = refuse_names_of_nodes(node, machine.names)) return refusal;
  }
  const std::string request = node.crypto.mac("join-request", machine.request);
  if (std::ranges::contains(token.uses, request, &TokenUse::request) || MUTANT(kJoinTwice))
    return std::nullopt;
  if (token.uses.size() >= token.count) return invalid_join_token();
  token.uses.push_back({request, machine.name.substr(0, limits::kNodeIdBytesMax)});
  change.depend_on(join_token_key(id));
  change.put(join_token_key(id), encode(token));
  return std::nullopt;
}

std::span<const Operation> join_token_operations() { return kJoinTokenOperations; }

}  // namespace patronus::api
