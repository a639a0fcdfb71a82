// What is sent over the links.
#include <utility>
#include <variant>

#include "core/base/buggify.h"
#include "io/base/limits.h"
#include "io/node/limits.h"
#include "io/node/peers/limits.h"
#include "io/node/peers/links.h"

namespace patronus {

const PeerLinks::Slot* PeerLinks::open_slot(const NodeId& to) const {
  for (const auto& [index, slot] : slots_) {
    if (slot.state == State::kOpen && slot.announced == to) return &slot;
  }
  return nullptr;
}

void PeerLinks::send(const NodeId& to, const Message& message) {
  const Slot* slot = open_slot(to);
  if (slot == nullptr) return;
  Stream& stream = streams_.at(slot->conn);
  if (!stream.session.established() || !listener_.may_send_to(stream.session.peer(), message)) return;
  stream.session.send(message);
  if (std::holds_alternative<Heartbeat>(message.body)) stream.heartbeat = message;
  has_output_ = true;
}

void PeerLinks::repeat_heartbeats() {
  for (auto& [conn, stream] : streams_) {
    // Behind a backlog it would wait for the end of the turn.
    if (!stream.heartbeat || !stream.session.established() || ports_.backlog(conn) > 0) continue;
    stream.session.send(*stream.heartbeat);
    write_out(conn, stream);
  }
}

bool PeerLinks::relay(const NodeId& to, std::string_view bytes) {
  const Slot* slot = open_slot(to);
  if (slot == nullptr) return false;
  peer::Session& session = streams_.at(slot->conn).session;
  const size_t queued = ports_.backlog(slot->conn) + session.output_bytes();
  if (!session.established() || queued + bytes.size() > limits::kRelayBacklogMax) return false;
  session.relay(bytes);
  has_output_ = true;
  return true;
}

void PeerLinks::write_out(ConnId conn, Stream& stream) {
  if (stream.session.output_bytes() == 0) return;
  std::string bytes = stream.session.take_output();
  (void)ports_.write(conn, std::move(bytes));
  bytes.clear();
  stream.session.reuse(std::move(bytes));
}

void PeerLinks::flush(Instant now) {
  if (!std::exchange(has_output_, false)) return;
  std::vector<ConnId> clogged;
  for (const auto& [index, slot] : slots_) {
    if (slot.state != State::kOpen) continue;
    Stream& stream = streams_.at(slot.conn);
    if (stream.session.output_bytes() == 0) continue;
    const size_t bytes = ports_.backlog(slot.conn) + stream.session.output_bytes();
    if (bytes > limits::kPeerOutputBytesMax || BUGGIFY(kPeerClogged)) {
      clogged.push_back(slot.conn);
    } else {
      write_out(slot.conn, stream);
    }
  }
  for (const ConnId conn : clogged) {
    ports_.log({NoticeKind::kFaultyPeer, "a peer has stopped reading; resetting its connection"});
    drop(conn, LinkEnd::kReset, now);
  }
}

}  // namespace patronus
