#include "io/services/cluster/enrolment/joins.h"

#include <algorithm>
#include <utility>

#include "io/contract/cluster/joins.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/secret.h"
#include "io/protocols/auth/tokens/bearer.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/services/authority/authority_change.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/enrolment/access_points.h"
#include "io/services/cluster/enrolment/join_tokens.h"
#include "io/services/cluster/records/balancer_records.h"
#include "io/services/cluster/records/join_writes.h"
#include "io/services/cluster/records/placement.h"
#include "io/services/cluster/service.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
Problem no_node_authority() {
  return Problem::conflict(
      "no_node_authority",
      "this cluster can't sign certificates for new nodes: no node was started with PATRONUS_NODE_CA; set it "
      "to the CA's node-ca.pem, or create the certificate with patronusctl tls issue --dir DIR --node ID");
}

namespace {

// Afterwards a load balancer has no id, and its own name is the first of `names`.
std::optional<Problem> read_join(contract::JoinRequest& wanted, const Call& call) {
  return read_into(wanted, call, [&](json::Fields& in) {
    const bool is_balancer = in.has("balancer");
    const char* name = is_balancer ? "balancer" : "id";
    if (in.optional_value(name) == nullptr) in.error(name, "is required", json::FieldFault::kMissing);
    if (in.has("id") && (is_balancer || !is_node_id(wanted.id) || wanted.id == "." || wanted.id == ".."))
      in.error("id", "must be a valid node id, such as node-4");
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
  const auto same = std::ranges::find(status.nodes, id, &NodeView::id);
  if (same == status.nodes.end() || !same->healthy) return std::nullopt;
  // A machine that has lost its power counts as up for a contact timeout, and the leader's report of that
  // may take a while to get here.
  const auto noticed = std::chrono::ceil<std::chrono::seconds>(2 * node.gateway.contact_timeout());
  return Problem::conflict("node_is_up",
                           "node " + id + " already exists and is up; choose another name with --node")
      .with_retry_after(noticed.count());
}

// Everything a machine needs. `joins`: it has nothing yet, so a node gets the cluster secret.
Step issue(const ClusterService& node, auth::NodeIssuer::Asked&& asked, bool joins, Now now) {
  const bool is_node = !asked.node.empty();
  const NodeId id = asked.node;
  const std::string balancer = is_node ? "" : asked.names.front();
  const auto made = TRY(sign_for_machine(node, std::move(asked), now));
  contract::JoinAnswer body{.node = id,
                            .balancer = balancer,
                            .certificate = made.certificate,
                            .not_after = {made.not_after * 1000},
                            .authorities = stored_authority(node.state).value_or(StoredAuthority{}).roots,
                            .revocations = node.revocations_pem};
  // A renewing node has the secret already. Don't send it, since an observer of such a request could repeat
  // it.
  if (joins && is_node) body.cluster_secret = node.crypto.text();
  const SettingTexts& own = node.settings.own().texts;
  if (const auto proxies = own.find("trusted_proxies"); joins && is_node && proxies != own.end())
    body.trusted_proxies = proxies->second;
  if (!is_node) {
    add_nodes_for_balancer(node, body);
    return respond_with(body);
  }
  std::vector<contract::Machine>& peers = body.peers.emplace();
  for (const Member& member : node.gateway.configuration().members) {
    if (member.id != id) peers.push_back({member.id, member.peer_address, zone_of(node.state, member.id)});
  }
  return respond_with(body);
}

// A node that renews its certificate proves with the cluster secret that it is a member.
Step renew_node(const ClusterService& node, const Call& call, std::string_view token, Now now) {
  if (!auth::is_authentic(token, node.crypto,
                          [&](auth::Crypto& one) { return auth::renewal_token(call.request.body, one); }))
    return Problem::unauthenticated("invalid_renewal", "the renewal token does not match the cluster secret");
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
  const auto token = authorization_of(call.request, "renewal");
  contract::JoinRequest wanted;
  if (auto wrong = read_join(wanted, call)) return std::move(*wrong);
  if (!token || wanted.id != node.self)
    return Problem::unauthenticated(
        "invalid_renewal", "this request must be made by patronusctl node renew on this node's machine");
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
  if (wrong || !is_renewal || !authority || !node.joins.issuer) return invalid_join_token();
  auto names = node.joins.issuer->check({authority->certificate, given.certificate, given.certificate_request,
                                         node.revocations_pem, node.cluster_stamp(now).wall_ms / 1000});
  if (names.ok() && is_revoked_balancer(node.state, node.joins.issuer->key_name(given.certificate_request)))
    names = Error::denied("this load balancer was removed");
  if (!names.ok()) {
    return Problem::unauthenticated(
        "invalid_renewal",
        names.message() + "; set up the load balancer again with a token from patronusctl node invite");
  }
  const auto& hosts = *names;
  Step issued = issue(node, {{}, {}, given.certificate_request, {}, hosts, 0}, false, now);
  if (!given.served_redis_port || std::holds_alternative<Problem>(issued)) return issued;
  std::optional<BatchOp> record =
      missing_balancer_port(node.state, hosts.front(), static_cast<uint16_t>(*given.served_redis_port));
  if (!record) return issued;
  return Write{
      write_by_node(std::move(*record)),
      [response = std::get<http::Response>(std::move(issued))](const WriteResult& result, Now) -> Step {
        return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
      }};
}

// A repeated request gets another certificate for the same key.
Step join_with_token(ClusterService& node, const Call& call, const std::string& secret, Now now) {
  contract::JoinRequest wanted;
  if (auto wrong = read_join(wanted, call)) return std::move(*wrong);
  const bool is_node = !wanted.id.empty();
  const std::string& name = is_node ? wanted.id : wanted.balancer;
  // A load balancer's request must not count as repeated if it then asks as a node, which gets the secret.
  const InvitedMachine machine{
      secret, is_node ? contract::InvitationKind::kNode : contract::InvitationKind::kBalancer, name,
      (is_node ? "node\n" : "balancer\n") + name + '\n' + wanted.certificate_request, wanted.names};
  // Respond only when it is certain that other machines have not used the token up through other nodes.
  const auto plan = [&node, wanted, machine](JoinChange& change, Now at) -> Checked<JoinResponder> {
    if (auto refusal = use_invitation(node, machine, change, at)) return std::move(*refusal);
    if (auto taken = refuse_name(wanted.id, node)) return std::move(*taken);
    Step issued = issue(node, {{}, {}, wanted.certificate_request, wanted.id, wanted.names, 0}, true, at);
    if (auto* refusal = std::get_if<Problem>(&issued)) return std::move(*refusal);
    return [response = std::get<http::Response>(std::move(issued))](Now) -> Step { return response; };
  };
  return write_planned(node.state, std::nullopt, plan, now);
}

Step join_cluster(ClusterService& node, Call& call, Now now) {
  // The answer contains the cluster secret.
  if (!call.remote.secure) {
    return Problem::forbidden("https_required", "nodes must join over HTTPS; use this node's HTTPS address");
  }
  const std::string* header = call.request.header("authorization");
  if (header == nullptr) return renew_balancer(node, call, now);
  if (const auto renewal = auth::credentials_of(*header, "renewal"))
    return renew_node(node, call, *renewal, now);
  const std::optional<std::string> secret = invitation_in(node, call.request, now);
  return secret ? join_with_token(node, call, *secret, now) : invalid_join_token();
}

const Operation kJoinOperations[] = {
    {.route = contract::kJoinCluster,
     .id = "join",
     .summary = "Get the credentials and configuration to join as a node or load balancer",
     .description = "HTTPS only. Requires Authorization: Join SECRET. Retries of the same request count as a "
                    "single use of the token. A load balancer can renew its certificate without a token by "
                    "sending the certificate and a signing request for the same key.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The PEM-encoded certificates and the node list."}},
     .errors = {401, 403, 409},
     .handler = join_cluster},
    {.route = contract::kRenewOwnCertificate,
     .id = "renewOwnCertificate",
     .summary = "Renew this node's certificate; works without a leader",
     .description = "Requires Authorization: Renewal TOKEN, which `patronusctl node renew` derives from the "
                    "cluster secret.",
     .need = Need::kNobody,
     .freshness = Freshness::kOwn,
     .writes = false,
     .results = {{200, "The PEM-encoded certificates and the node list."}},
     .errors = {401, 409},
     .handler = renew_own},
};

}  // namespace

Checked<auth::NodeIssuer::Issued> sign_for_machine(const ClusterService& node, auth::NodeIssuer::Asked asked,
                                                   Now now) {
  const std::optional<StoredAuthority> authority = stored_authority(node.state);
  if (!authority || node.gateway.configuration().empty() || !node.joins.issuer) return no_node_authority();
  std::optional<std::string> key = node.crypto.unwrap(authority->wrapped_key, kAuthorityKeyPlace);
  if (!key) {
    return Problem::unavailable("node_authority_locked",
                                "this node can't decrypt the certificate signing key; its "
                                "PATRONUS_CLUSTER_SECRET does not match the cluster secret");
  }
  asked.authority = authority->certificate;
  asked.key = std::move(*key);
  // After a restart, the cluster's time stands where the log ends until there is a leader.
  const int64_t wall_ms = node.cluster_stamp(now).wall_ms;
  asked.now = (node.gateway.vouches(now) ? wall_ms : std::max(wall_ms, now.wall.unix_ms)) / 1000;
  auto issued = node.joins.issuer->issue(asked);
  auth::wipe(asked.key);
  if (!issued.ok()) return Problem::invalid("invalid_certificate_request", issued.message());
  auto& made = *issued;
  made.certificate += authority->certificate;
  return std::move(made);
}

void add_nodes_for_balancer(const ClusterService& node, contract::JoinAnswer& answer) {
  for (const Member& member : node.gateway.configuration().members)
    answer.nodes.push_back({member.id, member.api_address, zone_of(node.state, member.id)});
  add_client_ports(node.state, answer);
}

std::optional<BatchOp> missing_authority(JoinSettings& settings, const StateView& store,
                                         auth::Crypto& crypto) {
  if (!settings.authority) return std::nullopt;
  const std::optional<StoredAuthority> stored = stored_authority(store);
  // The files may be those of a CA that is being replaced.
  if (unfinished_authority_change(store) || (stored && stored->not_after >= settings.authority->not_after)) {
    auth::wipe(settings.authority->key);
    settings.authority.reset();
    return std::nullopt;
  }
  const NodeAuthority& own = *settings.authority;
  JoinChange change(store);
  change.depend_on(kAuthorityKey);
  change.put(kAuthorityKey, encode(StoredAuthority{own.certificate, crypto.wrap(own.key, kAuthorityKeyPlace),
                                                   own.roots, own.pin, own.not_after}));
  return change.batch();
}

std::span<const Operation> join_operations() { return kJoinOperations; }

}  // namespace patronus::api
