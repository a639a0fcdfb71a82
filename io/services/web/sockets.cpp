// WebSockets with measurements and events. Programs and pages of this server open them like any other
// request. Pages elsewhere need a ticket, since browsers send no Authorization header there.
#include <charconv>
#include <utility>

#include "core/base/mutant.h"
#include "core/state/system_data.h"
#include "io/contract/limits.h"
#include "io/contract/web/sockets.h"
#include "io/node/gateway/permit.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/auth/tokens/session_cookie.h"
#include "io/protocols/auth/tokens/socket_ticket.h"
#include "io/protocols/http/syntax.h"
#include "io/protocols/websocket/handshake.h"
#include "io/services/handler_helpers.h"
#include "io/services/web/events.h"
#include "io/services/web/measurements.h"
#include "io/services/web/service.h"

namespace patronus::api {
namespace {

using Source = std::function<std::unique_ptr<MessageSource>(const Caller& caller, Now now)>;

Step begin_socket(WebService& node, const Caller& caller, http::Response&& response, const Source& source,
                  Now now) {
  if (!includes(caller.role, UserRole::kViewer))
    return Problem::forbidden("forbidden", "this operation requires the viewer role; your role is member");
  return BeginStream{
      std::move(response),
      std::make_unique<SocketStream>(Permit(node.gateway, caller, caller.role), source(caller, now), now)};
}

// The user for whom the ticket was made; nullopt if it is wrong or too old.
std::optional<Caller> holder_of(const WebService& node, const auth::SocketTicket& ticket, Now now) {
  if (ticket.expires_lease_ms <= node.cluster_stamp(now).lease_ms) return std::nullopt;
  Identification who = node.gateway.identify(shown::Sessions{{&ticket.sid, 1}}, now, true);
  auto* caller = std::get_if<Caller>(&who);
  return caller == nullptr ? std::nullopt : std::optional(std::move(*caller));
}

// Uses up the ticket, and then begins.
Step use_ticket(WebService& node, const std::string& text, http::Response&& response, Source source,
                Now now) {
  const Problem useless = Problem::unauthenticated(
      "bad_ticket", "the ticket is invalid, has already been used, or is more than 30 seconds old");
  const std::optional<auth::SocketTicket> ticket = auth::read_socket_ticket(text, node.crypto);
  std::optional<Caller> caller = ticket ? holder_of(node, *ticket, now) : std::nullopt;
  if (!caller) return useless;
  BatchOp op{std::string(kUsedTickets), {}, {}, std::nullopt};
  if (!MUTANT(kUseCodesTwice))
    op.compare.push_back({ticket->id, CompareTarget::kExists, CompareRelation::kEqual, 0, Blob()});
  op.then.push_back({StepKind::kPut, ticket->id, Blob(), "", in_ms(limits::kSocketTicketRemembered)});
  return Write{write_by_node(std::move(op)),
               [&node, useless, caller = std::move(*caller), response = std::move(response),
                source = std::move(source)](const WriteResult& result, Now then) mutable -> Step {
                 if (result.outcome == Outcome::kCompareFailed) return useless;
                 if (result.outcome != Outcome::kOk) return write_problem(result);
                 return begin_socket(node, caller, std::move(response), source, then);
               }};
}

Step open_socket(WebService& node, const Call& call, Source source, Now now) {
  const http::Request& request = call.request;
  auto accepted = websocket::accept(request);
  if (const auto* refusal = accepted.if_error()) {
    Problem problem = Problem::bad_request(refusal->code, refusal->detail);
    problem.status = refusal->status;
    http::Response response = problem_response(problem, call.origin);
    if (refusal->status == 426) websocket::add_offer(response);
    return response;
  }
  auto& response = *accepted;
  if (const std::string* ticket = request.param("ticket"))
    return use_ticket(node, *ticket, std::move(response), std::move(source), now);
  if (!call.caller)
    return call.unknown.value_or(unauthorized(
        "authentication required: send a token in the Authorization header, a session cookie, or a ticket"));
  // Browsers add cookies to WebSockets of any page, and let that page read them.
  if (request.header("authorization") == nullptr && !auth::is_of_own_page(request))
    return Problem::forbidden("cross_origin", "cross-origin connections require a ticket: POST /ws/ticket");
  return begin_socket(node, *call.caller, std::move(response), source, now);
}

Step open_measurements(WebService& node, Call& call, Now now) {
  return open_socket(
      node, call,
      [&node, conn = call.conn](const Caller&, Now) {
        return std::make_unique<MeasurementReader>(conn, node.measurements);
      },
      now);
}

Step open_events(WebService& node, Call& call, Now now) {
  std::optional<Index> seen;
  if (const std::string* from = call.request.param("from_revision")) {
    const std::optional<uint64_t> first = http::parse_number(*from);
    if (!first || *first == 0 || *first > limits::kCounterMax)
      return Problem::bad_request("bad_parameter", "from_revision must be a revision number of 1 or greater");
    seen = Index{*first}.prev();
  }
  return open_socket(
      node, call,
      [&node, conn = call.conn, seen](const Caller& caller, Now then) {
        return std::make_unique<EventReader>(conn, seen, caller.role == UserRole::kAdmin, node.state, then,
                                             node.events);
      },
      now);
}

Step make_ticket(WebService& node, Call& call, Now now) {
  const int64_t expires_ms = node.cluster_stamp(now).lease_ms + in_ms(limits::kSocketTicketLife);
  const std::string ticket =
      auth::make_socket_ticket({call.caller->session, auth::new_id(node.crypto), expires_ms}, node.crypto);
  return respond_with(
      contract::SocketTicket{.ticket = ticket, .expires_in = in_ms(limits::kSocketTicketLife) / 1000});
}

const Parameter kTicketParameter{
    "ticket", kText,
    "A ticket from POST /ws/ticket, used in place of a token. Valid for one use on any node."};

const Operation kSocketOperations[] = {
    {.route = contract::kCreateSocketTicket,
     .id = "createSocketTicket",
     .summary = "Create a single-use ticket that lets a web page open a WebSocket",
     .need = Need::kViewer,
     .programs = Programs::kNone,
     .writes = false,
     .results = {{200, "The ticket."}},
     .handler = make_ticket},
    {.path = "/api/v1/ws/metrics",
     .id = "watchMetrics",
     .summary = "Stream cluster and path measurements over a WebSocket, once per second",
     .description =
         "Messages are `{type: cluster, timestamp, metrics}` and `{type: path, timestamp, path_id, "
         "metrics}`. "
         "Slow clients receive fewer messages. Close codes: 1008 session expired or revoked, 1011 ping "
         "timeout, 1012 reconnect.",
     .need = Need::kAnybody,
     .freshness = Freshness::kCaughtUp,
     .writes = true,  // uses up the ticket
     .has_head = false,
     .query = {kTicketParameter},
     .results = {{101, "The connection was upgraded to a WebSocket."}},
     .errors = {400, 401, 403, 426, 503},
     .handler = open_measurements},
    {.path = "/api/v1/ws/events",
     .id = "watchEvents",
     .summary = "Stream site, policy, path, node and leader events over a WebSocket",
     .description =
         "Messages are `{type, timestamp, data}`. Administrators also receive audit records. If a message "
         "has a `revision`, all events up to that revision have been sent; to resume, connect to any node "
         "with from_revision set to the next revision. `reset` indicates that events were missed. Close "
         "codes: 1008 session expired or revoked, 1011 ping timeout, 1012 reconnect, 1013 client too slow.",
     .need = Need::kAnybody,
     .freshness = Freshness::kCaughtUp,
     .writes = true,  // uses up the ticket
     .has_head = false,
     .query = {{"from_revision", integer(1), "The first revision for which to send events."},
               kTicketParameter},
     .results = {{101, "The connection was upgraded to a WebSocket."}},
     .errors = {400, 401, 403, 426, 503},
     .handler = open_events},
};

}  // namespace

std::span<const Operation> socket_operations() { return kSocketOperations; }

}  // namespace patronus::api
