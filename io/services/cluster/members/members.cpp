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
#include "io/services/cluster/records/node_keys.h"
#include "io/services/cluster/service.h"
#include "io/services/cluster/status/cluster.h"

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
  if (at == nodes.end()) return Problem::not_found("unknown_node", "unknown node '" + id + "'");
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
      return Problem::not_found("unknown_node", "unknown " + name);
    case Outcome::kPreconditionFailed:
      return Problem::conflict("already_member", name + " is already a member of the cluster");
    case Outcome::kLimitReached:
      return Problem::conflict(
          "too_many_nodes",
          "a cluster is limited to " + std::to_string(limits::kMembersMax) + " nodes; remove one first");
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
      in.error("id", "must be a valid node id, such as node-4");
    if (const auto misread = misread_address(body.address)) in.error("address", *misread);
    if (in.has("address") && !parse_address(body.address))
      in.error("address", "must be a valid peer address, such as node-4.example.org:8442");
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
  if (!is_node_id(id)) return Problem::not_found("unknown_node", "node not found");
  return id;
}

// The node is removed first, so that a removal that is refused revokes nothing. It may have been removed
// before.
Step remove_node(ClusterService& node, Call& call, Now now) {
  const StateView& store = node.state;
  const RemoveNodeOp op{TRY(node_id_of(call.request)), TRY(flag(call.request, "force"))};
  const bool revokes = !TRY(flag(call.request, "allow_rejoin"));
  if (TRY(flag(call.request, "revoke")) && !revokes)
    return Problem::bad_request("bad_parameter", "revoke and allow_rejoin can't be combined");
  const contract::NodeChange change{.id = op.id,
                                    .wanted = false,
                                    .revoked = revokes && has_node_keys(store, op.id),
                                    .dry_run = TRY(flag(call.request, "dry_run"))};
  const bool was_member =
      store.members().wanted(op.id) == nullptr &&
      (has_node_keys(store, op.id) || (!revokes && !allow_node_keys(store, op.id).then.empty()));
  if (change.dry_run)
    return was_member ? change_result(change, WriteResult{}) : change_member(node, call, now, op, change);
  return write_for(
      call, MemberOp(op),
      [&store, caller = *call.caller, change, revokes, was_member](const WriteResult& removal, Now) -> Step {
        if (removal.outcome != Outcome::kOk && !(removal.outcome == Outcome::kNotFound && was_member))
          return change_result(change, removal);
        BatchOp keys = revokes ? revoke_node_keys(store, change.id) : allow_node_keys(store, change.id);
        if (keys.then.empty()) return change_result(change, WriteResult{});
        return Write{write_by(caller, std::move(keys)),
                     [change](const WriteResult& result, Now) { return change_result(change, result); }};
      });
}

Step reinit_node(ClusterService& node, Call& call, Now now) {
  const std::string id = TRY(node_id_of(call.request));
  const bool dry_run = TRY(flag(call.request, "dry_run"));
  return change_member(node, call, now, ReinitNodeOp{id}, {.id = id, .dry_run = dry_run});
}

const Operation kMemberOperations[] = {
    {.route = contract::kListNodes,
     .id = "nodes",
     .summary = "List the cluster's nodes",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .since = protocol::kOldest,
     .is_diagnostic = true,
     .results = {{200, "The nodes."}},
     .handler = list_nodes},
    {.route = contract::kAddNode,
     .id = "addNode",
     .summary = "Admit a node",
     .description = "The node joins once it starts with an empty data directory and finds a member. It joins "
                    "as a learner and becomes a voter after catching up. With auto_join, nodes with a "
                    "certificate from the cluster CA join without this request.",
     .freshness = Freshness::kAny,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .results = {{202, "Admitted; the node list shows the progress."}},
     .errors = {409},
     .handler = add_node},
    {.route = contract::kGetNode,
     .id = "node",
     .summary = "Get a node",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .since = protocol::kOldest,
     .is_diagnostic = true,
     .results = {{200,
                  "The node. `report` is its latest health report, or null if it has not reported for ten "
                  "seconds."}},
     .errors = {404},
     .handler = get_node},
    {.route = contract::kRemoveNode,
     .id = "removeNode",
     .summary = "Remove a node",
     .description = "The node's data can't be reused, and all nodes reject its certificates from now on. "
                    "This also works for a previously removed node. Returns 409 if the remaining healthy "
                    "voters would not form a quorum.",
     .freshness = Freshness::kAny,
     .since = protocol::kOldest,
     .query = {kRedirect,
               {"force", kFlag,
                "Set to 1 to remove the node immediately, without draining, even if other nodes are also "
                "leaving and quorum would eventually be lost. The request is still rejected if quorum would "
                "be lost immediately."},
               {"allow_rejoin", kFlag,
                "Set to 1 to keep the node's certificates valid, so that its machine can rejoin with an "
                "empty data directory."},
               {"revoke", kFlag, "The opposite of allow_rejoin, and the default."},
               kDryRun},
     .headers = {kIdempotencyKey},
     .results = {{200, "Removal is in progress; the node stops when it completes."}},
     .errors = {404, 409},
     .handler = remove_node},
    {.route = contract::kReinitNode,
     .id = "reinitNode",
     .summary = "Rebuild a node's data from the other nodes",
     .description = "The node quarantines its data directory and receives the state again. It resumes voting "
                    "once it has caught up. Returns 409 if it is the leader, or if the other healthy voters "
                    "would not form a quorum in the meantime.",
     .freshness = Freshness::kAny,
     .query = {kRedirect, kDryRun},
     .headers = {kIdempotencyKey},
     .results = {{200, "Dry run: the node can be rebuilt."},
                 {202, "Started; the node list shows the progress."}},
     .errors = {404, 409},
     .handler = reinit_node},
};

}  // namespace

std::span<const Operation> member_operations() { return kMemberOperations; }

}  // namespace patronus::api
