// Requests about one node that were sent to another one (io/node/operations/relay.h).
#include <utility>

#include "core/base/mutant.h"
#include "io/base/limits.h"
#include "io/node/calls/dispatcher.h"
#include "io/node/limits.h"
#include "io/node/operations/relay.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {
namespace {

api::Problem unreachable(const std::string& detail) {
  return api::Problem::unavailable("node_unreachable", detail);
}

}  // namespace

void Dispatcher::relay(Waiting&& waiting, api::Call&& call, const NodeId& node, Now now) {
  if (!gateway_.is_member(node))
    return answer(waiting, api::Problem::not_found("unknown_node", "unknown node '" + node + "'"), now);
  const std::string client =
      call.caller ? call.caller->user : node_.client_of(call.request, call.remote).limit_key;
  // A new snapshot may have to wait for a checkpoint, and one that is restored is read first.
  const bool takes_long =
      waiting.target.path().starts_with("/api/v1/snapshots") && !api::is_read(waiting.method);
  const Duration patience =
      gateway_.request_timeout() + (takes_long ? limits::kSnapshotPatience : Duration{0});
  const std::string bytes = api::encode_relayed(api::RelayedRequest{
      call.id.value, waiting.request_id, std::move(call.request), std::move(call.caller)});
  if (bytes.size() > limits::kRelayedBytesMax) {
    return answer(waiting,
                  api::Problem::too_large("body_too_large",
                                          "requests forwarded to another node are limited to " +
                                              std::to_string(limits::kRelayedBytesMax) +
                                              " bytes; send this request to node " + node + " directly"),
                  now);
  }
  if (!relays_.begin(call.id.value, node, client, bytes.size(), now.mono, now.mono + patience)) {
    return answer(waiting,
                  api::Problem::too_many_requests("too_many_requests",
                                                  "you have too many pending requests to other nodes", 1),
                  now);
  }
  if (!listener_.relay(node, bytes)) {
    (void)relays_.end(call.id.value, node);
    return answer(waiting,
                  unreachable("node " + node_.self + " cannot forward the request to node " + node +
                              ", which may be down or unreachable"),
                  now);
  }
  waiting_.emplace(call.id.value, std::move(waiting));
}

void Dispatcher::relayed(const NodeId& from, std::string_view bytes, Now now) {
  std::optional<api::Relayed> message = api::decode_relayed(bytes);
  if (!message) return;  // the other node stops waiting for the answer
  if (auto* response = std::get_if<api::RelayedResponse>(&*message)) {
    if (!relays_.end(response->ticket, from)) return;
    const Waiting waiting = std::move(waiting_.extract(response->ticket).mapped());
    return answer(waiting, std::move(response->response), now);
  }
  auto& asked = std::get<api::RelayedRequest>(*message);
  const std::optional<ConnId> conn = relays_.admit({from, asked.ticket, std::move(asked.caller)});
  if (conn) return begin(*conn, std::move(asked.request), now);
  const api::Problem busy = api::Problem::unavailable(
      "busy", "node " + node_.self + " is handling too many requests from other nodes");
  (void)listener_.relay(from, api::encode_relayed(api::RelayedResponse{
                                  asked.ticket, api::problem_response(busy, {asked.request_id, {}})}));
}

void Dispatcher::answer_relay(const Waiting& waiting, http::Response&& response) {
  const Relays::Asker asker = relays_.take_asker(waiting.conn);
  const std::string bytes = api::encode_relayed(api::RelayedResponse{asker.ticket, std::move(response)});
  if (bytes.size() <= limits::kRelayedBytesMax && listener_.relay(asker.node, bytes)) return;
  api::Problem large =
      api::Problem::unavailable("response_too_large",
                                "node " + node_.self + " cannot relay its response of " +
                                    std::to_string(bytes.size()) + " bytes through node " + asker.node +
                                    " right now; send the request to it directly")
          .with_maybe_applied(!api::is_read(waiting.method));
  large.status = 502;
  (void)listener_.relay(asker.node,
                        api::encode_relayed(api::RelayedResponse{
                            asker.ticket, api::problem_response(large, {waiting.request_id, {}})}));
}

void Dispatcher::lost_link(const NodeId& node, Now now) { end_relays(relays_.take_lost(node), now); }

// A process that hangs, or a machine without power, keeps its links for some seconds.
void Dispatcher::leave_silent_nodes(Now now) {
  next_relay_check_ = now.mono + limits::kHttpScanInterval;
  for (const NodeId& node : relays_.asked_until(now.mono - limits::kRelaySilenceMax)) {
    if (gateway_.is_silent(node, now)) lost_link(node, now);
  }
}

void Dispatcher::end_relays(const std::vector<Relays::Ended>& ended, Now now) {
  for (const auto& [ticket, node] : ended) {
    if (MUTANT(kWaitForLostNodes)) continue;
    const Waiting waiting = std::move(waiting_.extract(ticket).mapped());
    answer(waiting,
           unreachable("node " + node + " did not respond to node " + node_.self +
                       "; it may be down, unreachable, or hung")
               .with_maybe_applied(!api::is_read(waiting.method)),
           now);
  }
}

}  // namespace patronus
