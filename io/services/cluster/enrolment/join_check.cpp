// Lets a machine find out, before it uses its invitation, whether this node can connect to it.
#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "io/base/values/address.h"
#include "io/contract/cluster/joins.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/services/cluster/enrolment/join_tokens.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

Step join_check_response(const ClusterService& node, Now now) {
  contract::JoinCheckResult result{.at = {node.cluster_stamp(now).wall_ms}};
  const Status status = node.control.node_status();
  for (const Member& member : node.gateway.configuration().members) {
    const auto view = std::ranges::find(status.nodes, member.id, &NodeView::id);
    if (view != status.nodes.end() && view->healthy)
      result.nodes.push_back({member.id, member.api_address, member.peer_address});
  }
  return respond_with(result);
}

// The response omits the result of the connection, so that it doesn't reveal which ports are open.
Step check_join(ClusterService& node, Call& call, Now now) {
  const std::optional<std::string> secret = invitation_in(node, call.request, now);
  if (!call.remote.secure || !secret) return invalid_join_token();
  contract::JoinCheck request;
  std::optional<Address> address;
  const auto check = [&](json::Fields& in) {
    address = parse_address(request.connect_to);
    if (!request.connect_to.empty() &&
        (!address || request.connect_to.find_first_of("/?#@\\") != std::string::npos))
      in.error("connect_to", "is not a valid host:port");
  };
  if (auto wrong = read_into(request, call, check)) return std::move(*wrong);
  JoinChange unused(node.state);
  if (auto refusal =
          use_invitation(node, {*secret, contract::InvitationKind::kNode, "check", "check", {}}, unused, now))
    return std::move(*refusal);
  if (!address) return join_check_response(node, now);
  return Fetch{{.url = "http://" + address->text() + "/patronus-join-check",
                .patience = limits::kJoinCheckTimeout,
                .is_notification = true,
                .is_direct = true},
               [&node](const WebAnswer&, Now later) { return join_check_response(node, later); }};
}

const Operation kJoinCheckOperations[] = {
    {.route = contract::kCheckJoin,
     .id = "checkJoin",
     .summary = "Connect back to a joining machine to test its firewall",
     .description = "HTTPS only. Requires Authorization: Join SECRET from a node invitation. The invitation "
                    "is not consumed.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .writes = false,
     .results = {{200, "The node attempted the connection, whether or not it succeeded."}},
     .errors = {401, 403, 409},
     .handler = check_join},
};

}  // namespace

std::span<const Operation> join_check_operations() { return kJoinCheckOperations; }

}  // namespace patronus::api
