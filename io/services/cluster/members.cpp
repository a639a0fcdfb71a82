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

const Object kNodes{"", {{"leader", or_null(kText)}, {"term", kInteger}, {"nodes", list_of(kNode)}}};

Step list_nodes(ClusterService& node, Call&, Now now) {
  const Status status = node.control.node_status();
  std::string body;
  json::Writer out(body);
  json::text_or_null(out.begin_object(), "leader", status.leader);
  out.field("term", status.term.value).begin_array("nodes");
  for (const NodeView& one : all_nodes(node, status, now)) {
    put_node(out, one);
    out.end();
  }
  out.finish();
  return json_response(200, std::move(body));
}

const Object kTraffic{
    "",
    {{"requests", kInteger, "Since its process started, without health checks and metrics."},
     {"errors", kInteger, "Of these, with a status from 500 on, except 507."},
     {"latency", list_of(kInteger),
      "How many successful ones fell into each bucket of the request histogram. Without those that wait by "
      "design."}}};
const Object kNodeReport{
    "",
    {{"components", list_of(kComponent)},
     {"certificate_ends", list_of(kNumber), "In Unix seconds."},
     {"revocations_end", optional(kNumber),
      "When its list of revoked certificates expires, in Unix seconds."},
     {"disk_free_bytes", optional(kNumber), "Of the disk with the data directory."},
     {"disk_size_bytes", optional(kNumber)},
     {"file_system", optional(kText), "Of that disk, such as ext4."},
     {"memory_bytes", optional(kInteger), "The machine's, or the control group's limit if that is lower."},
     {"addresses_limited", optional(kBoolean),
      "It may reserve too few addresses for more than the default quota. Missing otherwise."},
     {"scripts_unconfined", optional(kBoolean),
      "It would run Lua scripts without seccomp. Missing otherwise."},
     {"zone", optional(kText)},
     {"replica", optional(kBoolean)},
     {"draining", optional(kBoolean)},
     {"applied_index", optional(kInteger)},
     {"lag_entries", optional(kInteger)},
     {"compared_index", optional(kInteger), "At which its state was last compared with a majority's."},
     {"process", optional(kText), "Differs after each start."},
     {"traffic", optional(object(kTraffic))},
     {"secrets", optional(list_of(kText)), "The fingerprints of the cluster secrets in its settings."},
     {"has_retired_secret", optional(kBoolean)},
     {"own_settings", optional(kAnything), "The live settings that are set on the node, by name."},
     {"differing_settings", optional(list_of(kText)), "Those of them that the cluster has set otherwise."},
     {"ignored_settings", optional(kAnything), "Why it can't use these settings of the cluster, by name."},
     {"needs_restart", optional(list_of(kText)), "Variables that had changed when it was reloaded."},
     {"reload_error", optional(kText), "Why its last reload changed nothing."},
     {"has_backups", optional(kBoolean)},
     {"backup_problem", or_null(kText)}}};
const Object kNodeWithReport{"", {{"report", or_null(object(kNodeReport))}}, &kNode};

Step get_node(ClusterService& node, Call& call, Now now) {
  const std::string& id = call.request.segments[4];
  const std::vector<NodeView> nodes = all_nodes(node, node.control.node_status(), now);
  const auto at = std::ranges::find(nodes, id, &NodeView::id);
  if (at == nodes.end()) return Problem::not_found("unknown_node", "the cluster has no node '" + id + "'");
  const auto reports = all_reports(node, now);
  const auto report = reports.find(id);
  std::string body;
  json::Writer out(body);
  put_node(out, *at);
  out.key("report").raw(report == reports.end() ? "null" : report->second.serialize()).finish();
  return json_response(200, std::move(body));
}

const Object kNodeChange{"NodeChange",
                         {{"id", kText},
                          {"wanted", kBoolean, "False: the node was removed."},
                          {"revoked", optional(kBoolean), "Its certificates are on the deny list."},
                          {"dry_run", optional(kBoolean)},
                          {"see", kText}}};

struct NodeChange {
  std::string id;
  int status = 202;
  bool is_removal = false;
  bool is_dry_run = false;
  bool revokes = false;
};

Step change_result(const NodeChange& change, const WriteResult& result) {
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
  std::string body;
  json::Writer out(body);
  out.begin_object().field("id", change.id).field("wanted", !change.is_removal);
  if (change.revokes) out.field("revoked", true);
  if (change.is_dry_run) out.field("dry_run", true);
  out.field("see", "/api/v1/cluster/nodes").finish();
  return json_response(change.is_dry_run ? 200 : change.status, std::move(body));
}

// A dry run has the same errors, and changes nothing.
Step change_member(ClusterService& node, const Call& call, Now now, MemberOp&& op, const NodeChange& change) {
  Step step = write_for(call, MemberOp(op),
                        [change](const WriteResult& result, Now) { return change_result(change, result); });
  if (!change.is_dry_run || std::holds_alternative<Problem>(step)) return step;
  WriteResult result;
  result.outcome = node.core.try_member_op(now, op);
  return change_result(change, result);
}

struct NodeBody {
  std::string id;
  std::string address;
};
const Object kNewNode{"", {{"id", kText}, {"address", kText, "host:port where the other nodes reach it."}}};

Step add_node(ClusterService& node, Call& call, Now now) {
  std::variant<NodeBody, Problem> body =
      read_body<NodeBody>(call.request, limits::kOperatorBodyBytesMax, [](json::Fields& in, NodeBody& read) {
        read.id = in.required_string("id", {.bytes_max = limits::kOperatorBodyBytesMax});
        // A URL path can't contain "." or ".." as a segment, so such a node could never be removed.
        if (in.has("id") && (!is_node_id(read.id) || read.id == "." || read.id == ".."))
          in.error("id", "is not a node's id, such as node-4");
        read.address = in.required_string("address", {.bytes_max = limits::kAddressBytesMax});
        if (const auto misread = misread_address(read.address)) in.error("address", *misread);
        if (in.has("address") && !parse_address(read.address))
          in.error("address", "is not where peers reach it, such as node-4.example.org:8442");
      });
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  const auto& [id, address] = std::get<NodeBody>(body);
  return change_member(node, call, now,
                       AdmitNodeOp{id, Incarnation{}, address, "", by_user(call.caller->user), Incarnation{}},
                       {.id = id});
}

// The id in the path of a request without a body.
std::variant<std::string, Problem> node_id_of(const http::Request& request) {
  if (const auto unexpected = no_body(request)) return *unexpected;
  const std::string& id = request.segments[4];
  if (!is_node_id(id)) return Problem::not_found("unknown_node", "the cluster has no such node");
  return id;
}

// The node is removed first, so that a removal that is refused revokes nothing. It may have been removed
// before.
Step remove_and_revoke(ClusterService& node, const Call& call, Now now, const RemoveNodeOp& op,
                       const NodeChange& change) {
  const StateView& store = node.state;
  const bool is_wanted = store.members().wanted(op.id) != nullptr;
  if (store.version() < protocol::kRefusals) return write_problem(refused(Outcome::kTooOld));
  if (!revoke_node_keys(store, op.id)) {
    if (!is_wanted) return change_result(change, refused(Outcome::kNotFound));
    return Problem::conflict(
        "unknown_certificate",
        "the cluster knows no certificate of node " + op.id +
            ", which has not run with one; remove it without revoking, and use patronusctl "
            "tls revoke if it has a certificate");
  }
  if (change.is_dry_run)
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
  Problem problem;
  std::variant<std::string, Problem> id = node_id_of(call.request);
  if (auto* wrong = std::get_if<Problem>(&id)) return std::move(*wrong);
  const std::optional<bool> force = flag(call.request, "force", problem);
  const std::optional<bool> dry_run = flag(call.request, "dry_run", problem);
  const std::optional<bool> revoke = flag(call.request, "revoke", problem);
  if (!force || !dry_run || !revoke) return problem;
  const RemoveNodeOp op{std::get<std::string>(id), *force};
  const NodeChange change{op.id, 200, true, *dry_run, *revoke};
  return *revoke ? remove_and_revoke(node, call, now, op, change)
                 : change_member(node, call, now, op, change);
}

Step reinit_node(ClusterService& node, Call& call, Now now) {
  Problem problem;
  std::variant<std::string, Problem> id = node_id_of(call.request);
  if (auto* wrong = std::get_if<Problem>(&id)) return std::move(*wrong);
  const std::optional<bool> dry_run = flag(call.request, "dry_run", problem);
  if (!dry_run) return problem;
  return change_member(node, call, now, ReinitNodeOp{std::get<std::string>(id)},
                       {std::get<std::string>(id), 202, false, *dry_run});
}

const Operation kMemberOperations[] = {
    {.path = "/api/v1/cluster/nodes",
     .id = "nodes",
     .summary = "The nodes of the cluster",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200, "The nodes.", object(kNodes)}},
     .handler = list_nodes},
    {.method = http::Method::kPost,
     .path = "/api/v1/cluster/nodes",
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
     .body = {object(kNewNode)},
     .results = {{202, "Admitted; the list of nodes shows the progress.", object(kNodeChange)}},
     .errors = {409},
     .handler = add_node},
    {.path = "/api/v1/cluster/nodes/{id}",
     .id = "node",
     .summary = "A node",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200,
                  "The node. `report` is what it last said about its own health; null if it hasn't for ten "
                  "seconds.",
                  object(kNodeWithReport)}},
     .errors = {404},
     .handler = get_node},
    {.method = http::Method::kDelete,
     .path = "/api/v1/cluster/nodes/{id}",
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
     .results = {{200, "Being removed; it stops when that is done.", object(kNodeChange)}},
     .errors = {404, 409},
     .handler = remove_node},
    {.method = http::Method::kPost,
     .path = "/api/v1/admin/reinit/{id}",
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
     .results = {{200, "A dry run: this is possible.", object(kNodeChange)},
                 {202, "Begun; the list of nodes shows the progress.", object(kNodeChange)}},
     .errors = {404, 409},
     .handler = reinit_node},
};

}  // namespace

std::span<const Operation> member_operations() { return kMemberOperations; }

}  // namespace patronus::api
