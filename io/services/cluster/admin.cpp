// What operators do with nodes: elect another leader, drain a node, and continue after the loss of a
// majority.
#include <algorithm>

#include "core/base/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/cluster/recovery.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

Problem transfer_problem(const std::string& target, TransferFailure failure) {
  const std::string node = "node " + target;
  switch (failure) {
    case TransferFailure::kUnknownNode:
      return Problem::not_found("unknown_node", "the cluster has no " + node);
    case TransferFailure::kLeadsAlready:
      return Problem::conflict("leads_already", node + " leads already");
    case TransferFailure::kNotVoter:
      return Problem::conflict("not_a_voter",
                               node + " is not, or not for much longer, a voter; see its standing");
    case TransferFailure::kUnhealthy:
      return Problem::conflict("node_unhealthy",
                               "the leader has not heard of " + node + " for the election timeout");
    case TransferFailure::kLagging:
      return Problem::conflict("node_lagging", node + " lacks more than " +
                                                   std::to_string(limits::kTransferLagEntriesMax) +
                                                   " entries; wait until it has caught up");
    case TransferFailure::kDraining:
      return Problem::conflict("node_draining", node + " drains; POST /api/v1/admin/undrain there first");
    case TransferFailure::kNobody:
      return Problem::conflict("no_successor", "no other voter is healthy, caught up and not draining");
    case TransferFailure::kNoLeader:
      return Problem::unavailable("no_leader", "nobody leads, so there is no leadership to hand over");
    case TransferFailure::kBusy:
      return Problem::unavailable("busy", "too many requests for another leader are waiting");
    case TransferFailure::kTimeout:
    case TransferFailure::kNotYet:
      break;
  }
  return Problem::unavailable("not_taken_over",
                              "no other node was seen to take over in time; see /api/v1/cluster/status")
      .with_maybe_applied(true);
}

const Object kNextLeader{"", {{"target", optional(or_null(kText)), "A node's id."}}};
const Object kElection{
    "", {{"old_leader", kText}, {"new_leader", kText}, {"term", kInteger}, {"took_ms", kInteger}}};

Step force_election(ClusterService&, Call& call, Now) {
  ClientTransfer transfer;
  transfer.by = "user " + call.caller->user;
  if (!call.request.body.empty()) {
    std::variant<std::string, Problem> target = read_body<std::string>(
        call.request, limits::kOperatorBodyBytesMax, [](json::Fields& in, std::string& read) {
          const std::optional<std::string> id =
              in.optional_string("target", {.bytes_max = limits::kOperatorBodyBytesMax});
          if (id && !is_node_id(*id)) in.error("target", "is not a node's id");
          read = id.value_or("");
        });
    if (auto* wrong = std::get_if<Problem>(&target)) return std::move(*wrong);
    transfer.target = std::move(std::get<std::string>(target));
  }
  const std::string target = transfer.target;
  return ChangeLeader{std::move(transfer), [target](const TransferResult& result, Now) -> Step {
                        if (result.failure) return transfer_problem(target, *result.failure);
                        std::string body;
                        json::Writer out(body);
                        out.begin_object().field("old_leader", result.old_leader);
                        out.field("new_leader", result.new_leader).field("term", result.term.value);
                        out.field("took_ms", in_ms(result.took)).finish();
                        return json_response(200, std::move(body));
                      }};
}

const Object kDrainState{"", {{"node", kText}, {"draining", kBoolean}, {"until", optional(kText)}}};

Step set_draining(ClusterService& node, const Call& call, bool on) {
  if (!node.control.drain_for_operator(on, "user " + call.caller->user)) {
    return Problem::conflict(
        "stopping",
        "this node is about to end, because it was told to stop or is taken out; it drains until then");
  }
  std::string body;
  json::Writer out(body);
  out.begin_object().field("node", node.self).field("draining", on);
  // Draining is not stored, so it ends with a restart.
  if (on) out.field("until", "undrain or restart");
  out.finish();
  return json_response(200, std::move(body));
}

// The last node that accepts new clients drains only with ?force=1.
Step drain(ClusterService& node, Call& call, Now) {
  Problem problem;
  const std::optional<bool> force = flag(call.request, "force", problem);
  if (!force) return problem;
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const Status status = node.control.node_status();
  const bool others_serve = std::any_of(status.nodes.begin(), status.nodes.end(), [&](const NodeView& other) {
    return other.id != status.id && other.voter && other.healthy && !other.draining;
  });
  if (others_serve || *force || status.draining) return set_draining(node, call, true);
  Problem refusal = Problem::conflict(
      "last_node",
      "no other node would take new clients: the others drain or are not heard; undrain or start one of them "
      "first, or use ?force=1");
  // A leader that has only just been elected hasn't heard the others yet (seeds 41010 and 23729).
  refusal.retryable = std::any_of(status.nodes.begin(), status.nodes.end(), [](const NodeView& other) {
    return other.voter && other.last_contact_ms < 0;
  });
  return refusal;
}

Step undrain(ClusterService& node, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  return set_draining(node, call, false);
}

const Object kRecoveryInfo{
    "RecoveryInfo",
    {{"node", kText},
     {"cluster_id", kText},
     {"last_term", kInteger},
     {"last_index", kInteger},
     {"committed_index", kInteger},
     {"voters", kInteger},
     {"voter", kBoolean},
     {"lost", kBoolean, "No leader was heard for long enough to take the majority for lost."},
     {"contradicted", optional(kBoolean), "Another node's log contradicts this node's. Missing otherwise."},
     {"silence_ms", kInteger}}};
const Object kRecoveryRequest{"", {{"cluster_id", kText}, {"last_term", kInteger}, {"last_index", kInteger}}};

// Without a majority no user can be authenticated, so this needs a token made with the cluster secret.
Step recover(ClusterService& node, Call& call, Now) {
  const RecoveryInfo info = node.control.recovery_info();
  if (const auto problem = refuse_recovery(call.request, node.self, info, node.crypto)) return *problem;
  if (!is_read(call.request.method)) node.control.force_new_cluster();
  return recovery_response(node.self, info, !is_read(call.request.method));
}

const Operation kAdminOperations[] = {
    {.method = http::Method::kPost,
     .path = "/api/v1/admin/force-election",
     .id = "forceElection",
     .summary = "Transfers leadership to the target, or to the most suitable node",
     .description = "No acknowledged write is lost; writes wait for the next leader. 409 says why the target "
                    "can't take over.",
     .need = Need::kOperator,
     .query = {kRedirect},
     .body = {.schema = object(kNextLeader), .is_optional = true},
     .results = {{200, "Another node leads, and this node has applied its first entry.", object(kElection)}},
     .errors = {404, 409},
     .handler = force_election},
    {.method = http::Method::kPost,
     .path = "/api/v1/admin/drain",
     .id = "drain",
     .summary = "Takes the node that receives the request out of service",
     .description = "409 if no other node would take new clients.",
     .need = Need::kOperator,
     .query = {{"force", kFlag, "1: even if no other node would take new clients."}, kAboutNode},
     .results =
         {{200,
           "It reports 404 to health checks, transfers leadership, and still serves its clients, until "
           "undrain or a restart.",
           object(kDrainState)}},
     .errors = {409},
     .handler = drain},
    {.method = http::Method::kPost,
     .path = "/api/v1/admin/undrain",
     .id = "undrain",
     .summary = "Ends the drain of the node that receives the request",
     .need = Need::kOperator,
     .query = {kAboutNode},
     .results = {{200, "Ended.", object(kDrainState)}},
     .errors = {409},
     .handler = undrain},
    {.path = "/api/v1/admin/recovery",
     .id = "recoveryInfo",
     .summary = "What this node has of a cluster whose majority may be lost",
     .description = "Needs Authorization: Recovery TOKEN, which `patronusctl node recover` derives from the "
                    "cluster secret: without a majority no user can be authenticated.",
     .results = {{200, "What it has.", object(kRecoveryInfo)}},
     .errors = {401, 409},
     .handler = recover},
    {.method = http::Method::kPost,
     .path = "/api/v1/admin/recovery",
     .id = "forceNewCluster",
     .summary = "Continues with this node alone, as a new cluster",
     .description =
         "All other nodes are abandoned. Needs a token like the GET request. 409 if a leader was heard "
         "recently, or if the node no longer has what the body says.",
     .body = {object(kRecoveryRequest)},
     .results = {{202, "The node restarts as the new cluster.", object(kRecoveryInfo)}},
     .errors = {401, 409},
     .handler = recover},
};

}  // namespace

std::span<const Operation> admin_operations() { return kAdminOperations; }

}  // namespace patronus::api
