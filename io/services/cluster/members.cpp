// The cluster's nodes. Administrators add and remove them through the log: the leader then carries out the
// change (core/node/membership.h), and GET /cluster/nodes shows the progress.
#include <algorithm>

#include "core/base/limits.h"
#include "core/node/node.h"
#include "io/base/values/address.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/cluster/cluster.h"
#include "io/services/cluster/node_keys.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

Step list_nodes(ClusterService& node, Call&, Now now) {
  const Status status = node.control.node_status();
  return respond_with(contract::NodeList{{status.leader, status.term}, all_nodes(node, status, now)});
}

Step get_node(ClusterService& node, Call& call, Now now) {
  const std::string& id = call.request.path_param("id");
  const std::vector<NodeView> nodes = all_nodes(node, node.control.node_status(), now);
  const auto at = std::ranges::find(nodes, id, &NodeView::id);
  if (at == nodes.end()) return Problem::not_found("unknown_node", "the cluster has no node '" + id + "'");
  if (id == node.self) return respond_with(contract::NodeWithReport{*at, own_report(node, now)});
  std::string body;
  json::Writer out(body);
  contract::write_fields(out.begin_object(), contract::table_of<NodeView>(), &*at);
  out.key("report").raw(node.reports.as_sent(id, now.mono)).finish();
  return json_response(200, std::move(body));
}

Step change_result(const contract::NodeChange& change, const WriteResult& result) {
  const std::string name = "node " + change.id;
  switch (result.outcome) {
    case Outcome::kOk:
      break;
    case Outcome::kNotFound:
      return Problem::not_found("unknown_node", "the cluster has no " + name);
    case Outcome::kPreconditionFailed:
      return Problem::conflict("already_member", name + " belongs to the cluster already");
    case Outcome::kLimitReached:
      return Problem::conflict(
          "too_many_nodes",
          "a cluster has at most " + std::to_string(limits::kMembersMax) + " nodes; remove one first");
    default:
      return write_problem(result);
  }
  return respond_with(change, change.wanted && !change.dry_run ? 202 : 200);
}

// A dry run has the same errors, and changes nothing.
Step change_member(ClusterService& node, const Call& call, Now now, MemberOp&& op,
                   const contract::NodeChange& change) {
  Step step = write_for(call, MemberOp(op),
                        [change](const WriteResult& result, Now) { return change_result(change, result); });
  if (!change.dry_run || std::holds_alternative<Problem>(step)) return step;
  WriteResult result;
  result.outcome = node.core.try_member_op(now, op);
  return change_result(change, result);
}

Step add_node(ClusterService& node, Call& call, Now now) {
  contract::NewNode body;
  const auto check = [&](json::Fields& in) {
    // A URL path can't contain "." or ".." as a segment, so such a node could never be removed.
    if (in.has("id") && (!is_node_id(body.id) || body.id == "." || body.id == ".."))
      in.error("id", "is not a node's id, such as node-4");
    if (const auto misread = misread_address(body.address)) in.error("address", *misread);
    if (in.has("address") && !parse_address(body.address))
      in.error("address", "is not where peers reach it, such as node-4.example.org:8442");
  };
  if (auto problem = read_into(body, call, check, {limits::kOperatorBodyBytesMax})) return *problem;
  const auto& [id, address] = body;
  return change_member(node, call, now,
                       AdmitNodeOp{id, Incarnation{}, address, "", by_user(call.caller->user), Incarnation{}},
                       {.id = id});
}

// The id in the path of a request without a body.
Checked<std::string> node_id_of(const http::Request& request) {
  if (const auto unexpected = no_body(request)) return *unexpected;
  const std::string& id = request.path_param("id");
  if (!is_node_id(id)) return Problem::not_found("unknown_node", "the cluster has no such node");
  return id;
}

// The node is removed first, so that a removal that is refused revokes nothing. It may have been removed
// before.
Step remove_and_revoke(ClusterService& node, const Call& call, Now now, const RemoveNodeOp& op,
                       const contract::NodeChange& change) {
  const StateView& store = node.state;
  const bool is_wanted = store.members().wanted(op.id) != nullptr;
  if (store.version() < protocol::kRefusals) return upgrade_pending();
  if (!revoke_node_keys(store, op.id)) {
    if (!is_wanted) return change_result(change, refused(Outcome::kNotFound));
    return Problem::conflict(
        "unknown_certificate",
        "the cluster knows no certificate of node " + op.id +
            ", which has not run with one; remove it without revoking, and use patronusctl "
            "tls revoke if it has a certificate");
  }
  if (change.dry_run)
    return is_wanted ? change_member(node, call, now, op, change) : change_result(change, WriteResult{});
  return write_for(
      call, MemberOp(op), [&store, caller = *call.caller, change](const WriteResult& removal, Now) -> Step {
        if (removal.outcome != Outcome::kOk && removal.outcome != Outcome::kNotFound)
          return change_result(change, removal);
        std::optional<BatchOp> revocation = revoke_node_keys(store, change.id);
        if (!revocation) return change_result(change, removal);  // its certificates have just expired
        return Write{write_by(caller, std::move(*revocation)),
                     [change](const WriteResult& result, Now) { return change_result(change, result); }};
      });
}

Step remove_node(ClusterService& node, Call& call, Now now) {
  const RemoveNodeOp op{TRY(node_id_of(call.request)), TRY(flag(call.request, "force"))};
  const bool dry_run = TRY(flag(call.request, "dry_run"));
  const bool revoke = TRY(flag(call.request, "revoke"));
  const contract::NodeChange change{.id = op.id, .wanted = false, .revoked = revoke, .dry_run = dry_run};
  return revoke ? remove_and_revoke(node, call, now, op, change) : change_member(node, call, now, op, change);
}

Step reinit_node(ClusterService& node, Call& call, Now now) {
  const std::string id = TRY(node_id_of(call.request));
  const bool dry_run = TRY(flag(call.request, "dry_run"));
  return change_member(node, call, now, ReinitNodeOp{id}, {.id = id, .dry_run = dry_run});
}

const Operation kMemberOperations[] = {
    {.route = contract::kListNodes,
     .id = "nodes",
     .summary = "The nodes of the cluster",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200, "The nodes."}},
     .handler = list_nodes},
    {.route = contract::kAddNode,
     .id = "addNode",
     .summary = "Admits a node",
     .description =
         "The node joins when it starts with an empty data directory and finds a member: first as a "
         "learner, and with a vote once it has caught up. With auto_join, nodes with a certificate "
         "of the cluster's authority join without this request.",
     .need = Need::kAdmin,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .results = {{202, "Admitted; the list of nodes shows the progress."}},
     .errors = {409},
     .handler = add_node},
    {.route = contract::kGetNode,
     .id = "node",
     .summary = "A node",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200,
                  "The node. `report` is what it last said about its own health; null if it hasn't for ten "
                  "seconds."}},
     .errors = {404},
     .handler = get_node},
    {.route = contract::kRemoveNode,
     .id = "removeNode",
     .summary = "Removes a node",
     .description =
         "Its data can't be used again; a node with the same id and an empty data directory may join "
         "later. 409 if the remaining healthy voters would be no majority.",
     .need = Need::kAdmin,
     .writes = true,
     .query =
         {kRedirect,
          {"force", kFlag,
           "1: at once, without time to drain, and even if other nodes are leaving too and the remaining "
           "healthy voters would in the end be no majority. Never if they would be none at once."},
          {"revoke", kFlag,
           "1: all nodes refuse its certificates from then on. Also for a node that was removed before."},
          kDryRun},
     .headers = {kIdempotencyKey},
     .results = {{200, "Being removed; it stops when that is done."}},
     .errors = {404, 409},
     .handler = remove_node},
    {.route = contract::kReinitNode,
     .id = "reinitNode",
     .summary = "Rebuilds a node's data from the other nodes",
     .description =
         "The node quarantines its data directory and receives the state again. It votes once it has "
         "caught up. 409 if it is the leader, or if the other healthy voters would be no majority "
         "meanwhile.",
     .need = Need::kAdmin,
     .writes = true,
     .query = {kRedirect, kDryRun},
     .headers = {kIdempotencyKey},
     .results = {{200, "A dry run: this is possible."},
                 {202, "Begun; the list of nodes shows the progress."}},
     .errors = {404, 409},
     .handler = reinit_node},
};

}  // namespace

std::span<const Operation> member_operations() { return kMemberOperations; }

}  // namespace patronus::api
