#include "sim/world/network.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "io/node/peers/session.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kStallCheck = 50ms;   // how often blocked data is retransmitted
constexpr Duration kStallLimit = 5s;     // after this time the sender's kernel gives up the stream
constexpr size_t kWindow = 4'096;        // what a client that doesn't read takes in all the same
constexpr size_t kQueuedPiece = 16'384;  // of a queue, sent at a time
constexpr Duration kQueuedPieceTime = 1ms;
constexpr size_t kNarrowPiece = 8'192;  // sent at a time through a narrow link

// Position of a frame's type, and the type of messages between nodes.
constexpr size_t kLengthBytes = 4;
constexpr size_t kTypeAt = 8;
constexpr char kMessageType = 2;

size_t frame_size(std::string_view bytes) {
  return peer::kFrameHeaderBytes + Reader(bytes.substr(0, 4)).u32();
}

}  // namespace

Network::Network(Events& events, Tape& tape, const Profile& profile, Hosts& hosts)
    : events_(events),
      tape_(tape.track("network")),
      latency_(tape.track("latency")),
      profile_(profile),
      hosts_(hosts) {}

Network::Stream* Network::find(StreamId id) {
  const auto at = streams_.find(id);
  return at == streams_.end() ? nullptr : &at->second;
}

Duration Network::latency(HostId from, HostId to) {
  Duration latency = latency_.between(profile_.latency_min, profile_.latency_max);
  if (const auto slow = slow_.find({from, to}); slow != slow_.end()) latency += slow->second;
  if (frame_faults_ && std::max(from, to) < kFirstClient) latency += profile_.distance;
  return latency;
}

Duration Network::transit(HostId from, HostId to, size_t bytes) const {
  const auto at = narrow_.find({from, to});
  return at == narrow_.end() ? Duration{0} : Duration{1'000'000'000 * bytes / at->second};
}

void Network::dial(HostId from, ConnId conn, HostId to, ListenPort listen_port) {
  const StreamId id = next_++;
  Stream stream;
  stream.listen_port = listen_port;
  End& dialling = stream.ends[0];
  dialling.host = from;
  dialling.conn = conn;
  dialling.open = true;
  stream.ends[1].host = to;
  for (End& end : stream.ends) end.last_arrival = events_.now();
  streams_.emplace(id, std::move(stream));
  by_conn_[{from, conn}] = {id, 0};
  events_.after(latency(from, to), [this, id] { arrive_accept(id); });
}

void Network::dial_node(HostId from, ConnId conn, HostId to, const std::string& address, size_t attempt) {
  Place place = places_ ? places_(from, address, attempt) : Place::kNode;
  if (address.starts_with("192.0.2.")) place = to % 2 == 0 ? Place::kIsSilent : Place::kRefuses;
  if (place == Place::kIsSilent) return;
  const StreamId id = next_;
  dial(from, conn, to, ListenPort::kPeer);
  streams_.at(id).refused = place == Place::kRefuses;
}

void Network::arrive_accept(StreamId id) {
  Stream* stream = find(id);
  if (stream == nullptr || !stream->ends[0].open) return;
  const HostId from = stream->ends[0].host;
  const HostId to = stream->ends[1].host;
  // If the first packet or its answer is lost, the dialling end waits until its own timeout.
  if (!reaches(from, to) || !reaches(to, from)) return;
  const bool refused =
      stream->refused || !hosts_.is_up(to) || (refusing_ && stream->listen_port == ListenPort::kPeer);
  const std::optional<ConnId> conn = refused ? std::nullopt : hosts_.on_accept(to, stream->listen_port);
  stream = find(id);
  if (stream == nullptr) return;
  if (!conn) {
    events_.after(latency(to, from), [this, id] { end_side(id, 0, LinkEnd::kRefused); });
    return;
  }
  stream->established = true;
  if (*conn != 0) {
    stream->ends[1].conn = *conn;
    stream->ends[1].open = true;
    by_conn_[{to, *conn}] = {id, 1};
  }
  events_.after(latency(to, from), [this, id] {
    const Stream* dialled = find(id);
    if (dialled != nullptr && dialled->ends[0].open)
      hosts_.on_dialled(dialled->ends[0].host, dialled->ends[0].conn);
    dialled = find(id);
    if (dialled != nullptr && dialled->ends[1].conn == 0) deliver_end(id, 0);
  });
}

void Network::write(HostId host, ConnId conn, std::string bytes) {
  const auto at = by_conn_.find({host, conn});
  if (at == by_conn_.end()) return;
  const auto [id, side] = at->second;
  Stream& stream = streams_.at(id);
  if (!stream.established) return;
  const bool frames =
      frame_faults_ && stream.listen_port == ListenPort::kPeer && side == 0 && stream.greeted &&
      (profile_.frame_loss || profile_.duplication || profile_.reordering || profile_.frame_damage);
  if (filter_ && stream.listen_port == ListenPort::kPeer && stream.greeted)
    bytes = filtered(stream, side, bytes);
  if (bytes.empty()) return;
  if (side == 0) stream.greeted = true;
  if (frames) {
    send_frames(id, side, bytes);
  } else if (narrow_.contains({host, stream.ends[1 - side].host})) {
    // What comes first arrives first.
    for (size_t sent = 0; sent < bytes.size(); sent += kNarrowPiece)
      send_chunk(id, side, bytes.substr(sent, kNarrowPiece), true);
  } else {
    send_chunk(id, side, std::move(bytes), true);
  }
}

void Network::send_frames(StreamId id, int from, std::string_view bytes) {
  while (bytes.size() >= peer::kFrameHeaderBytes) {
    const size_t size = frame_size(bytes);
    std::string frame(bytes.substr(0, size));
    bytes.remove_prefix(std::min(size, bytes.size()));
    if (profile_.frame_loss && tape_.chance(40)) {
      ++frames_lost_;
      if (recording_ != nullptr)
        note_frames(streams_.at(id), from, frame, events_.now() + profile_.latency_max, true);
      continue;
    }
    // After the length, which TCP's and TLS's own checks protect.
    if (profile_.frame_damage && frame.size() > kLengthBytes && tape_.chance(3)) {
      ++frames_damaged_;
      char& byte = frame[kLengthBytes + tape_.choose(static_cast<uint32_t>(frame.size() - kLengthBytes))];
      byte = static_cast<char>(byte ^ (1 << tape_.choose(8)));
      broke_one_ = events_.now();
    }
    const bool overtakes = profile_.reordering && tape_.chance(60);
    frames_overtaken_ += overtakes ? 1 : 0;
    if (profile_.duplication && tape_.chance(40)) {
      ++frames_doubled_;
      send_chunk(id, from, frame, false);
    }
    send_chunk(id, from, std::move(frame), !overtakes);
  }
}

std::string Network::filtered(const Stream& stream, int from, std::string_view bytes) const {
  std::string passing;
  const HostId sender = stream.ends[from].host;
  const HostId receiver = stream.ends[1 - from].host;
  while (bytes.size() >= peer::kFrameHeaderBytes) {
    const std::string_view frame = bytes.substr(0, frame_size(bytes));
    bytes.remove_prefix(frame.size());
    const bool is_message = frame[kTypeAt] == kMessageType && frame.size() > peer::kFrameHeaderBytes;
    if (!is_message || filter_(sender, receiver, static_cast<uint8_t>(frame[peer::kFrameHeaderBytes])))
      passing += frame;
  }
  return passing;
}

void Network::note_frames(const Stream& stream, int from, std::string_view bytes, Instant arrives,
                          bool lost) {
  const HostId sender = stream.ends[from].host;
  const HostId receiver = stream.ends[1 - from].host;
  if (std::max(sender, receiver) >= kFirstClient) return;
  while (bytes.size() > peer::kFrameHeaderBytes) {
    const size_t size = frame_size(bytes);
    if (bytes[kTypeAt] == kMessageType) {
      recording_->messages.push_back({sender, receiver, events_.now(), arrives,
                                      static_cast<uint8_t>(bytes[peer::kFrameHeaderBytes]), lost,
                                      !reaches(sender, receiver)});
    }
    bytes.remove_prefix(std::min(size, bytes.size()));
  }
}

void Network::send_chunk(StreamId id, int from, std::string bytes, bool in_order) {
  ++messages_;
  Stream& stream = streams_.at(id);
  End& sender = stream.ends[from];
  Duration wait = latency(sender.host, stream.ends[1 - from].host);
  if (!in_order) wait += tape_.between(0ms, 30ms);
  Instant when = events_.now() + wait;
  if (in_order) {
    when =
        std::max(when, sender.last_arrival) + transit(sender.host, stream.ends[1 - from].host, bytes.size());
    sender.last_arrival = when;
  }
  // Data for a machine without power gets lost until the sender notices.
  if (recording_ != nullptr && stream.listen_port == ListenPort::kPeer)
    note_frames(stream, from, bytes, when, !stream.ends[1 - from].open);
  const Instant since = events_.now();
  const int to = 1 - from;
  events_.at(when, [this, id, to, since, moved = std::move(bytes)]() mutable {
    arrive(id, to, std::move(moved), since);
  });
}

void Network::arrive(StreamId id, int to, std::string bytes, Instant since) {
  Stream* stream = find(id);
  if (stream == nullptr || !stream->ends[to].open) return;
  End& end = stream->ends[to];
  // Later data waits behind data that was blocked, as with TCP retransmission.
  if (!end.stalled.empty() || !reaches(stream->ends[1 - to].host, end.host)) {
    end.stalled.emplace_back(since, std::move(bytes));
    if (end.stalled.size() == 1) events_.after(kStallCheck, [this, id, to] { retry_stalled(id, to); });
    return;
  }
  if (bytes.empty()) {
    deliver_end(id, to);
    return;
  }
  if (profile_.chunks && bytes.size() > 1 && tape_.chance(300)) {
    const size_t cut = 1 + tape_.choose(static_cast<uint32_t>(std::min<size_t>(bytes.size() - 1, 60'000)));
    deliver(id, to, bytes.substr(0, cut));
    bytes.erase(0, cut);
  }
  deliver(id, to, std::move(bytes));
}

void Network::retry_stalled(StreamId id, int to) {
  Stream* stream = find(id);
  while (stream != nullptr && stream->ends[to].open && !stream->ends[to].stalled.empty()) {
    End& end = stream->ends[to];
    if (!reaches(stream->ends[1 - to].host, end.host)) {
      if (events_.now() - end.stalled.front().first > kStallLimit) {
        break_stream(id, LinkEnd::kTimeout);
      } else {
        events_.after(kStallCheck, [this, id, to] { retry_stalled(id, to); });
      }
      return;
    }
    const std::string bytes = std::move(end.stalled.front().second);
    end.stalled.pop_front();
    if (bytes.empty()) {
      deliver_end(id, to);
    } else {
      deliver(id, to, bytes);
    }
    stream = find(id);
  }
}

void Network::deliver_end(StreamId id, int to) {
  Stream* stream = find(id);
  if (stream == nullptr || !stream->ends[to].open || stream->ends[to].input_ended) return;
  if (stream->ends[to].paused) {
    stream->ends[to].held.emplace_back();
    return;
  }
  stream->ends[to].input_ended = true;
  hosts_.on_end_of_input(stream->ends[to].host, stream->ends[to].conn);
}

void Network::deliver(StreamId id, int to, std::string bytes) {
  Stream* stream = find(id);
  if (stream == nullptr || !stream->ends[to].open || bytes.empty()) return;
  End& end = stream->ends[to];
  if (end.paused) {
    end.held.push_back(std::move(bytes));
  } else {
    hosts_.on_bytes(end.host, end.conn, std::move(bytes));
  }
}

void Network::pause_reading(HostId host, ConnId conn, bool pause) {
  const auto at = by_conn_.find({host, conn});
  if (at == by_conn_.end()) return;
  const auto [id, side] = at->second;
  End& end = streams_.at(id).ends[side];
  end.paused = pause;
  end.ahead = 0;
  has_slow_clients_ = has_slow_clients_ || host >= kFirstClient;
  if (pause) return;
  for (std::string& bytes : std::exchange(end.held, {})) {
    events_.after(Duration{0}, [this, stream = id, at_end = side, moved = std::move(bytes)]() mutable {
      if (moved.empty()) return deliver_end(stream, at_end);
      deliver(stream, at_end, std::move(moved));
    });
  }
  send_queued(id, 1 - side);
}

bool Network::is_stuck(HostId host, ConnId conn) const {
  if (!has_slow_clients_) return false;
  const auto at = by_conn_.find({host, conn});
  if (at == by_conn_.end()) return false;
  const auto& [id, side] = at->second;
  const Stream& stream = streams_.at(id);
  return !stream.ends[side].unsent.empty() || (stream.ends[1 - side].open && stream.ends[1 - side].paused);
}

size_t Network::queue(HostId host, ConnId conn, const std::string& bytes, Sent sent) {
  const auto [id, side] = by_conn_.at({host, conn});
  End& end = streams_.at(id).ends[side];
  End& client = streams_.at(id).ends[1 - side];
  const size_t room = end.unsent.empty() ? kWindow - std::min(kWindow, client.ahead) : 0;
  const size_t at_once = std::min(room, bytes.size());
  client.ahead += at_once;
  end.unsent.append(bytes, at_once);
  end.on_sent = std::move(sent);
  if (at_once > 0) send_chunk(id, side, bytes.substr(0, at_once), true);
  return at_once;
}

size_t Network::queued(HostId host, ConnId conn) const {
  const auto at = has_slow_clients_ ? by_conn_.find({host, conn}) : by_conn_.end();
  return at == by_conn_.end() ? 0 : streams_.at(at->second.first).ends[at->second.second].unsent.size();
}

// Sends a queue piece by piece, as long as the client reads.
void Network::send_queued(StreamId id, int from) {
  Stream* stream = find(id);
  if (stream == nullptr || !stream->ends[from].open || stream->ends[from].unsent.empty() ||
      stream->ends[1 - from].paused)
    return;
  std::string& unsent = stream->ends[from].unsent;
  std::string piece = unsent.substr(0, kQueuedPiece);
  unsent.erase(0, piece.size());
  const Sent sent = stream->ends[from].on_sent;
  const size_t size = piece.size();
  send_chunk(id, from, std::move(piece), true);
  events_.after(kQueuedPieceTime, [this, id, from] { send_queued(id, from); });
  sent(size);
}

size_t Network::links(HostId from, HostId to) const {
  return static_cast<size_t>(std::count_if(streams_.begin(), streams_.end(), [&](const auto& one) {
    const auto& [dialling, accepting] = one.second.ends;
    return one.second.listen_port == ListenPort::kPeer && one.second.established && dialling.host == from &&
           accepting.host == to && dialling.open && accepting.open;
  }));
}

std::optional<HostId> Network::other_end(HostId host, ConnId conn) const {
  const auto at = by_conn_.find({host, conn});
  if (at == by_conn_.end()) return std::nullopt;
  const auto& [id, side] = at->second;
  return streams_.at(id).ends[1 - side].host;
}

void Network::close(HostId host, ConnId conn) {
  const auto at = by_conn_.find({host, conn});
  if (at == by_conn_.end()) return;
  const auto [id, side] = at->second;
  by_conn_.erase(at);
  Stream& stream = streams_.at(id);
  stream.ends[side].open = false;
  const int other = 1 - side;
  if (!stream.established || !stream.ends[other].open) {
    forget_if_done(id);
    return;
  }
  // An end that still writes to this one learns that its data isn't read any more.
  if (!stream.ends[other].unsent.empty()) {
    return events_.after(latency(host, stream.ends[other].host),
                         [this, ended = id, other] { end_side(ended, other, LinkEnd::kReset); });
  }
  send_end(id, side);
}

void Network::send_end(StreamId id, int from) {
  const End& sender = streams_.at(id).ends[from];
  const int to = 1 - from;
  const Instant when =
      std::max(events_.now() + latency(sender.host, streams_.at(id).ends[to].host), sender.last_arrival);
  const Instant since = events_.now();
  events_.at(when, [this, id, to, since] { arrive(id, to, std::string(), since); });
}

void Network::end_side(StreamId id, int side, LinkEnd how) {
  Stream* stream = find(id);
  if (stream == nullptr) return;
  End& end = stream->ends[side];
  if (end.open) {
    end.open = false;
    const HostId host = end.host;
    const ConnId conn = end.conn;
    by_conn_.erase({host, conn});
    forget_if_done(id);
    hosts_.on_ended(host, conn, how);
    return;
  }
  forget_if_done(id);
}

void Network::break_stream(StreamId id, LinkEnd how) {
  end_side(id, 0, how);
  end_side(id, 1, how);
}

void Network::forget_if_done(StreamId id) {
  const auto at = streams_.find(id);
  if (at != streams_.end() && !at->second.ends[0].open && !at->second.ends[1].open) streams_.erase(at);
}

}  // namespace patronus::sim
