#include "io/services/cluster/joins.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/base/json/base64.h"
#include "io/contract/cluster/joins.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/bearer.h"
#include "io/protocols/auth/join_token.h"
#include "io/protocols/auth/renewal_token.h"
#include "io/protocols/auth/secret.h"
#include "io/services/cluster/access_points.h"
#include "io/services/cluster/join_records.h"
#include "io/services/cluster/placement.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
Problem no_node_authority() {
  return Problem::conflict(
      "no_node_authority",
      "this cluster can't sign certificates for new nodes: no node was started with PATRONUS_NODE_CA; "
      "name the authority's node-ca.pem there, or make the certificate with patronusctl tls issue");
}

namespace {

constexpr const char* kKeyPlace = "node-authority";  // binds the encrypted key to its purpose

std::string token_key(const std::string& id) { return std::string(kTokenPrefix) + id; }

Compare equals(std::string key, std::string value) {
  return {std::move(key), CompareTarget::kValue, CompareRelation::kEqual, 0, Blob(std::move(value))};
}

BatchStep put(std::string key, std::string value) {
  return {StepKind::kPut, std::move(key), Blob(std::move(value)), ""};
}

BatchOp batch() { return {std::string(kJoinNamespace), {}, {}, std::nullopt}; }

Problem invalid_token() {
  return Problem::unauthenticated(
      "invalid_join_token",
      "the join token is unknown, used or older than an hour; make another with patronusctl node invite");
}

// Afterwards a load balancer has no id, and its own name is the first of `names`.
std::optional<Problem> read_join(contract::JoinRequest& wanted, const Call& call) {
  return read_into(wanted, call, [&](json::Fields& in) {
    const bool is_balancer = in.has("balancer");
    const char* name = is_balancer ? "balancer" : "id";
    if (in.optional_value(name) == nullptr) in.error(name, "is required", json::FieldFault::kMissing);
    if (in.has("id") && (is_balancer || !is_node_id(wanted.id) || wanted.id == "." || wanted.id == ".."))
      in.error("id", "is not a node's id, such as node-4");
    for (const char* field : {"certificate", "served_redis_port"}) {
      if (in.has(field)) in.error(field, "is not a known field", json::FieldFault::kUnknown);
    }
    if (is_balancer && in.has("id")) in.error("id", "is not a known field", json::FieldFault::kUnknown);
    if (is_balancer) wanted.names.insert(wanted.names.begin(), wanted.balancer);
  });
}

// A running node would conflict with the new one. A node that is down may be replaced.
std::optional<Problem> refuse_name(const std::string& id, const ClusterService& node) {
  const Status status = node.control.node_status();
  const auto same = std::find_if(status.nodes.begin(), status.nodes.end(),
                                 [&](const NodeView& one) { return one.id == id; });
  if (same == status.nodes.end() || !same->healthy) return std::nullopt;
  // A machine that has lost its power counts as up for an election timeout, and the leader's report of that
  // may take a while to get here.
  const auto noticed = std::chrono::ceil<std::chrono::seconds>(2 * node.gateway.election_timeout());
  return Problem::conflict("node_is_up",
                           "the cluster has a node " + id + ", which is up; choose another name with --node")
      .with_retry_after(noticed.count());
}

Step create_join_token(ClusterService& node, Call& call, Now now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const StateView& store = node.state;
  const std::optional<StoredAuthority> authority = stored_authority(store);
  const Configuration& configuration = node.gateway.configuration();
  if (!authority || configuration.empty()) return no_node_authority();
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  BatchOp op = batch();
  size_t valid = 0;
  for (const auto& [key, token] : stored_tokens(store)) {
    if (token.expires_ms > now_ms) {
      ++valid;
    } else if (op.then.size() + 1 < limits::kBatchOpsMax) {
      op.then.push_back({StepKind::kDelete, key, Blob(), ""});
    }
  }
  if (valid >= limits::kJoinTokensMax) {
    return Problem::too_many_requests(
        "too_many_join_tokens",
        "there are " + std::to_string(valid) + " join tokens; use one of them, or wait an hour", 1);
  }
  auth::JoinToken token{node.crypto.random(auth::kJoinSecretBytes), authority->pin, {}};
  for (const Member& member : configuration.members) token.endpoints.push_back(member.api_address);
  const int64_t expires_ms = now_ms + in_ms(limits::kJoinTokenLife);
  op.then.push_back(
      put(token_key(auth::join_token_id(token.secret, node.crypto)), encode(StoredToken{expires_ms, ""})));
  const contract::Invitation body{
      {.id = auth::join_token_id(token.secret, node.crypto), .expires_at = {expires_ms}},
      auth::format_join_token(token)};
  return Write{write_by(*call.caller, std::move(op)),
               [response = respond_with(body, 201)](const WriteResult& result, Now) -> Step {
                 return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
               }};
}

// Everything a machine needs. `joins`: it has nothing yet, so a node gets the cluster secret.
Step issue(const ClusterService& node, auth::NodeIssuer::Asked&& asked, bool joins, Now now) {
  const JoinSettings& settings = node.joins;
  const std::optional<StoredAuthority> authority = stored_authority(node.state);
  const Configuration& configuration = node.gateway.configuration();
  if (!authority || configuration.empty() || !settings.issuer) return no_node_authority();
  std::optional<std::string> key = node.crypto.unwrap(authority->wrapped_key, kKeyPlace);
  if (!key) {
    return Problem::unavailable(
        "node_authority_locked",
        "this node can't open the key that signs certificates; its PATRONUS_CLUSTER_SECRET is not the "
        "cluster's");
  }
  asked.authority = authority->certificate;
  asked.key = std::move(*key);
  // After a restart, the cluster's time stands where the log ends until there is a leader.
  const int64_t wall_ms = node.cluster_stamp(now).wall_ms;
  asked.now = (node.gateway.vouches(now) ? wall_ms : std::max(wall_ms, now.wall.unix_ms)) / 1000;
  const auto issued = settings.issuer->issue(asked);
  auth::wipe(asked.key);
  if (const auto* why = std::get_if<std::string>(&issued))
    return Problem::invalid("invalid_certificate_request", *why);
  const auto& made = std::get<auth::NodeIssuer::Issued>(issued);
  const bool is_node = !asked.node.empty();
  contract::JoinAnswer body{.node = asked.node,
                            .balancer = is_node ? "" : asked.names.front(),
                            .certificate = made.certificate + authority->certificate,
                            .not_after = {made.not_after * 1000},
                            .authorities = authority->roots,
                            .revocations = node.revocations_pem};
  // A renewing node has the secret already. Don't send it, since an observer of such a request could repeat
  // it.
  if (joins && is_node) body.cluster_secret = node.crypto.text();
  const SettingTexts& own = node.settings.own().texts;
  if (const auto proxies = own.find("trusted_proxies"); joins && is_node && proxies != own.end())
    body.trusted_proxies = proxies->second;
  std::vector<contract::Machine>& machines = is_node ? body.peers.emplace() : body.nodes;
  for (const Member& member : configuration.members) {
    if (member.id == asked.node) continue;
    const std::string& address = is_node ? member.peer_address : member.api_address;
    machines.push_back({member.id, address, zone_of(node.state, member.id)});
  }
  if (!is_node) add_client_ports(node.state, body);
  return respond_with(body);
}

// A node that renews its certificate proves with the cluster secret that it is a member.
Step renew_node(const ClusterService& node, const Call& call, std::string_view token, Now now) {
  if (!auth::is_authentic(token, node.crypto,
                          [&](auth::Crypto& one) { return auth::renewal_token(call.request.body, one); }))
    return Problem::unauthenticated("invalid_renewal", "this was not made with the cluster's secret");
  contract::JoinRequest wanted;
  if (auto wrong = read_join(wanted, call)) return std::move(*wrong);
  // A removed node still has the secret.
  if (node.state.members().wanted(wanted.id) == nullptr)
    return Problem::unauthenticated("invalid_renewal",
                                    "node " + wanted.id + " does not belong to the cluster");
  return issue(node, {{}, {}, wanted.certificate_request, wanted.id, wanted.names, 0}, false, now);
}

// For its own certificate a node needs no leader: there is none while all certificates are expired. It can
// sign only what its machine could sign anyway, with the secret and the data directory.
Step renew_own(ClusterService& node, Call& call, Now now) {
  const std::string* header = call.request.header("authorization");
  const auto token = header == nullptr ? std::nullopt : auth::credentials_of(*header, "renewal");
  contract::JoinRequest wanted;
  if (auto wrong = read_join(wanted, call)) return std::move(*wrong);
  if (!token || wanted.id != node.self)
    return Problem::unauthenticated("invalid_renewal",
                                    "this is for patronusctl node renew on this node's machine");
  return renew_node(node, call, *token, now);
}

// A load balancer proves that it has the key of its present certificate.
Step renew_balancer(const ClusterService& node, const Call& call, Now now) {
  contract::JoinRequest given;
  bool is_renewal = false;
  const std::optional<Problem> wrong = read_into(given, call, [&](json::Fields& in) {
    is_renewal = in.optional_value("certificate") != nullptr && !in.has("id") && !in.has("balancer") &&
                 !in.has("names");
  });
  const std::optional<StoredAuthority> authority = stored_authority(node.state);
  // Without a token, only this request is possible.
  if (wrong || !is_renewal || !authority || !node.joins.issuer) return invalid_token();
  auto names = node.joins.issuer->check({authority->certificate, given.certificate, given.certificate_request,
                                         node.revocations_pem, node.cluster_stamp(now).wall_ms / 1000});
  if (const auto* why = std::get_if<std::string>(&names)) {
    return Problem::unauthenticated(
        "invalid_renewal",
        *why + "; set the load balancer up again with a token from patronusctl node invite");
  }
  const auto& hosts = std::get<std::vector<std::string>>(names);
  Step issued = issue(node, {{}, {}, given.certificate_request, {}, hosts, 0}, false, now);
  if (!given.served_redis_port || std::holds_alternative<Problem>(issued)) return issued;
  std::optional<BatchOp> record =
      missing_balancer_port(node.state, hosts.front(), static_cast<uint16_t>(*given.served_redis_port));
  if (!record) return issued;
  ClientWrite write;
  write.op = std::move(*record);
  return Write{
      std::move(write),
      [response = std::get<http::Response>(std::move(issued))](const WriteResult& result, Now) -> Step {
        return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
      }};
}

// A repeated request gets another certificate for the same key.
Step join_with_token(ClusterService& node, const Call& call, const std::string& secret, Now now) {
  const std::string id = auth::join_token_id(secret, node.crypto);
  const std::optional<StoredToken> token = stored_token(node.state, id);
  if (!token || token->expires_ms <= node.cluster_stamp(now).wall_ms) return invalid_token();
  contract::JoinRequest wanted;
  if (auto wrong = read_join(wanted, call)) return std::move(*wrong);
  // A load balancer's request must not count as repeated if it then asks as a node, which gets the secret.
  const std::string machine = wanted.id.empty() ? "balancer\n" + wanted.balancer : "node\n" + wanted.id;
  const std::string used_by = node.crypto.mac("join-request", machine + '\n' + wanted.certificate_request);
  if (!token->used_by.empty() && token->used_by != used_by && !MUTANT(kJoinTwice)) return invalid_token();
  if (auto taken = refuse_name(wanted.id, node)) return std::move(*taken);
  Step issued = issue(node, {{}, {}, wanted.certificate_request, wanted.id, wanted.names, 0}, true, now);
  if (std::holds_alternative<Problem>(issued)) return issued;
  ClientWrite write;
  BatchOp op = batch();
  if (!MUTANT(kJoinTwice)) op.compare.push_back(equals(token_key(id), encode(*token)));
  op.then.push_back(put(token_key(id), encode(StoredToken{token->expires_ms, used_by})));
  write.op = std::move(op);
  // Respond only when it is certain that no other machine has used the token through another node.
  return Write{std::move(write),
               [&node, id, used_by, response = std::get<http::Response>(std::move(issued))](
                   const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kOk) return response;
                 if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
                 // The same request may have come through another node a moment ago.
                 const std::optional<StoredToken> used = stored_token(node.state, id);
                 return used && used->used_by == used_by ? Step(response) : invalid_token();
               }};
}

Step join(ClusterService& node, Call& call, Now now) {
  // The answer contains the cluster secret.
  if (!call.remote.secure) {
    return Problem::forbidden("https_required", "a node joins by HTTPS alone; use this node's HTTPS address");
  }
  const std::string* header = call.request.header("authorization");
  if (header == nullptr) return renew_balancer(node, call, now);
  if (const auto renewal = auth::credentials_of(*header, "renewal"))
    return renew_node(node, call, *renewal, now);
  const auto given = auth::credentials_of(*header, "join");
  const std::optional<std::string> secret = given ? json::base64url_decode(*given) : std::nullopt;
  if (!secret || secret->size() != auth::kJoinSecretBytes) return invalid_token();
  return join_with_token(node, call, *secret, now);
}

const Operation kJoinOperations[] = {
    {.route = contract::kCreateJoinToken,
     .id = "createJoinToken",
     .summary = "Creates a token with which one machine can join within an hour",
     .description = "409 if the cluster has no authority for nodes (PATRONUS_NODE_CA).",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {},
     .results = {{201, "The token. It is shown only now."}},
     .errors = {409},
     .handler = create_join_token},
    {.route = contract::kJoinCluster,
     .id = "join",
     .summary = "Returns what a machine needs to join, as a node or as a load balancer",
     .description =
         "Over HTTPS only, with Authorization: Join SECRET. The same request may be repeated; any other "
         "one with the same token is refused. A load balancer renews its certificate without a token, "
         "with that certificate and a request for the same key.",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .results = {{200, "Certificates in PEM, and the nodes."}},
     .errors = {401, 403, 409},
     .handler = join},
    {.route = contract::kRenewOwnCertificate,
     .id = "renewOwnCertificate",
     .summary = "Signs the next certificate of this node, also without a leader",
     .description =
         "With Authorization: Renewal TOKEN, which `patronusctl node renew` makes of the cluster secret.",
     .freshness = Freshness::kOwn,
     .results = {{200, "Certificates in PEM, and the nodes."}},
     .errors = {401, 409},
     .handler = renew_own},
};

}  // namespace

std::optional<BatchOp> missing_authority(JoinSettings& settings, const StateView& store,
                                         auth::Crypto& crypto) {
  if (!settings.authority) return std::nullopt;
  const std::optional<KeyView> record = store.get(kJoinNamespace, kAuthorityKey);
  const std::optional<StoredAuthority> stored = stored_authority(store);
  if (stored && stored->not_after >= settings.authority->not_after) {
    auth::wipe(settings.authority->key);
    settings.authority.reset();
    return std::nullopt;
  }
  const NodeAuthority& own = *settings.authority;
  BatchOp op = batch();
  if (!record) {
    op.compare.push_back(
        {std::string(kAuthorityKey), CompareTarget::kExists, CompareRelation::kEqual, 0, Blob()});
  } else {
    op.compare.push_back({std::string(kAuthorityKey), CompareTarget::kModRevision, CompareRelation::kEqual,
                          record->mod_revision.value, Blob()});
  }
  op.then.push_back(
      put(std::string(kAuthorityKey), encode(StoredAuthority{own.certificate, crypto.wrap(own.key, kKeyPlace),
                                                             own.roots, own.pin, own.not_after})));
  return op;
}

std::optional<BatchOp> rewrapped_authority(const StateView& store, auth::ClusterSecrets& secrets) {
  std::optional<StoredAuthority> stored = stored_authority(store);
  std::optional<std::string> key = stored ? secrets.unwrap(stored->wrapped_key, kKeyPlace) : std::nullopt;
  if (!key) return std::nullopt;
  std::optional<std::string> by_active = secrets.active().unwrap(stored->wrapped_key, kKeyPlace);
  BatchOp op = batch();
  op.compare.push_back(equals(std::string(kAuthorityKey), encode(*stored)));
  stored->wrapped_key = secrets.wrap(*key, kKeyPlace);
  op.then.push_back(put(std::string(kAuthorityKey), encode(*stored)));
  auth::wipe(*key);
  if (!by_active) return op;
  auth::wipe(*by_active);
  return std::nullopt;
}

std::span<const Operation> join_operations() { return kJoinOperations; }

}  // namespace patronus::api
