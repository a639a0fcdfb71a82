#include "io/node/calls/dispatcher.h"

namespace patronus {

Dispatcher::Dispatcher(api::View& node, api::Subjects& subjects, ConnectionTable& table,
                       activity::Activity& activity, Listener& listener)
    : node_(node),
      subjects_(subjects),
      gateway_(node.gateway),
      ports_(node.ports),
      table_(table),
      activity_(activity),
      listener_(listener),
      streams_(
          gateway_.meter(), [this](ConnId conn) { client_of(conn)->touch(); },
          [this](ConnId conn, Now now) { count_missed_changes(conn, now); }) {}

ConnId Dispatcher::attach(CallingClient& client) {
  attach(next_client_, client);
  return next_client_++;
}

// Forgets the client's request if it only reads or waits for its turn. Writes continue, since they may be in
// the log already, and so do checks of passwords, which count as guesses.
void Dispatcher::detach(ConnId conn) {
  streams_.remove(conn);
  const uint64_t request = clients_.extract(conn).mapped().request;
  // Most clients already have their response, so they can't own a paused request.
  if (request == 0) return;
  client_left();
  const auto at = waiting_.find(request);
  if (at == waiting_.end() || !at->second.only_reads) return;
  if (at->second.replay) replay_bytes_ -= at->second.replay->body().size();
  waiting_.erase(at);
}

CallingClient* Dispatcher::client_of(ConnId conn) const {
  const auto at = clients_.find(conn);
  return at == clients_.end() ? nullptr : at->second.client;
}

void Dispatcher::serve(Now now) {
  serve_postponed(now);
  pursue_job(now);
  for (const ConnId conn : gateway_.watches().update(gateway_.store())) streams_.wake(conn);
  subjects_.feed(streams_, polls_, now);
  streams_.serve(now, draining_);
  serve_pauses(now);
  serve_polls(now);
  if (relays_.deadline() <= now.mono) end_relays(relays_.take_late(now.mono), now);
  if (now.mono >= next_relay_check_) leave_silent_nodes(now);
}

Instant Dispatcher::deadline() const {
  if (needs_turn()) return Instant{};
  const Instant relays = relays_.deadline();
  return std::min({subjects_.deadline(), streams_.deadline(), polls_.deadline(), relays,
                   relays == Instant::never() ? relays : next_relay_check_,
                   pauses_.all.empty() ? Instant::never() : pauses_.next});
}

}  // namespace patronus
