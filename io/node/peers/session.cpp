#include "io/node/peers/session.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/base/version.h"
#include "io/node/peers/limits.h"

namespace patronus::peer {
namespace {

constexpr uint32_t kMagic = 0x4e525450;  // "PTRN"
constexpr size_t kHelloBytesMax = 2048;
constexpr size_t kRefusalBytesMax = 1024;

}  // namespace

Session::Session(Side side, PeerIdentity self, NodeId expected, Instant now)
    : side_(side),
      self_(std::move(self)),
      expected_(std::move(expected)),
      handshake_deadline_(now + limits::kHandshakeTimeout) {
  if (side_ == Side::kDialler) queue_hello();
}

template <typename Fill>
void Session::frame(FrameType type, Fill&& fill) {
  const size_t begin = output_.size();
  output_.append(kFrameHeaderBytes, '\0');
  output_[begin + 8] = static_cast<char>(type);
  fill(output_);
  const std::string_view guarded = std::string_view(output_).substr(begin + 8);
  PATRONUS_ASSERT(guarded.size() - 1 <= limits::kFrameBytesMax, "what is sent fits a frame");
  std::string header;
  Writer head(header);
  head.u32(static_cast<uint32_t>(guarded.size() - 1));
  head.u32(crc32c(guarded));
  output_.replace(begin, header.size(), header);
}

void Session::queue_hello() {
  frame(FrameType::kHello, [&](std::string& bytes) {
    Writer out(bytes);
    out.u32(kMagic);
    out.u16(self_.protocol);
    out.bytes(self_.id);
    out.u64(self_.incarnation.value);
    encode(out, self_.cluster_id);
    out.bytes(self_.peer_address);
    out.bytes(self_.api_address);
    out.bytes(self_.version);
    out.boolean(self_.rebuilds);
    out.u64(self_.boot);
    out.u64(self_.process);
    out.bytes(expected_);
    out.u32(static_cast<uint32_t>(self_.former.size()));
    for (const ClusterId& cluster : self_.former) encode(out, cluster);
    out.u64(self_.epoch);
    out.u32(static_cast<uint32_t>(self_.processes.size()));
    for (const uint64_t process : self_.processes) out.u64(process);
    out.boolean(self_.is_replica);
    // A later version adds its fields here. This one skips them.
  });
}

void Session::feed(std::string_view bytes) {
  if (!failure_.empty()) return;
  if (input_.empty()) {
    // Most often whole frames arrive. Only the rest is copied.
    input_.assign(bytes.substr(read_frames(bytes)));
  } else {
    input_.append(bytes);
    input_.erase(0, read_frames(input_));
  }
}

// Returns how many bytes were read.
size_t Session::read_frames(std::string_view input) {
  size_t at = 0;
  while (failure_.empty() && input.size() - at >= kFrameHeaderBytes) {
    Reader head(input.substr(at, kFrameHeaderBytes));
    const uint32_t size = head.u32();
    const uint32_t crc = head.u32();
    const size_t size_max = peer_ ? limits::kFrameBytesMax : kHelloBytesMax;
    if (size > size_max) {
      fail("sent a frame of " + std::to_string(size) + " bytes, exceeding the limit of " +
           std::to_string(size_max) + " bytes");
      break;
    }
    if (input.size() - at < kFrameHeaderBytes + size) break;
    const std::string_view guarded = input.substr(at + 8, size + 1);
    if (crc32c(guarded) != crc) {
      fail("sent a frame with an invalid checksum");
      break;
    }
    on_frame(static_cast<FrameType>(guarded[0]), guarded.substr(1));
    at += kFrameHeaderBytes + size;
  }
  return at;
}

void Session::on_frame(FrameType type, std::string_view payload) {
  if (!peer_ && type != FrameType::kHello && type != FrameType::kRefusal) {
    fail("did not start with a hello message");
    return;
  }
  switch (type) {
    case FrameType::kHello:
      on_hello(payload);
      return;
    case FrameType::kRefusal:
      on_refusal(payload);
      return;
    case FrameType::kGoodbye:
      said_goodbye_ = true;
      return;
    case FrameType::kMessage:
    case FrameType::kRelay: {
      if (side_ == Side::kDialler) {
        fail("sent a message in the wrong direction on a one-way connection");
        return;
      }
      if (type == FrameType::kRelay) {
        relayed_.emplace_back(payload);
        return;
      }
      std::optional<Message> message = decode_message(payload);
      if (!message) {
        fail("sent a malformed message");
        return;
      }
      messages_.push_back(std::move(*message));
      return;
    }
  }
  fail("sent a frame of unknown type");
}

void Session::on_hello(std::string_view payload) {
  if (peer_) {
    fail("sent a duplicate hello message");
    return;
  }
  Reader in(payload);
  if (in.u32() != kMagic) {
    fail("is not a Patronus node");
    return;
  }
  PeerIdentity peer;
  peer.protocol = in.u16();
  if (peer.protocol < protocol::kPrevious) {
    fail("supports only cluster version " + std::to_string(peer.protocol) +
         ", but this node needs peers with version " + std::to_string(protocol::kPrevious) +
         " or later. Either upgrade the whole cluster to release " + kPreviousRelease +
         " first, or stop all nodes and start them all with this release");
    return;
  }
  peer.id = in.text(limits::kNodeIdBytesMax);
  peer.incarnation = Incarnation{in.u64()};
  peer.cluster_id = decode<ClusterId>(in);
  peer.peer_address = in.text(limits::kAddressBytesMax);
  peer.api_address = in.text(limits::kAddressBytesMax);
  peer.version = in.text(limits::kVersionBytesMax);
  peer.rebuilds = in.boolean();
  peer.boot = in.u64();
  peer.process = in.u64();
  const NodeId wanted = in.text(limits::kNodeIdBytesMax);
  for (size_t n = in.count(limits::kFormerClustersKept, 16); n > 0; --n)
    peer.former.push_back(decode<ClusterId>(in));
  peer.epoch = in.u64();
  for (size_t n = in.count(limits::kEpochProcessesMax, 8); n > 0; --n) peer.processes.push_back(in.u64());
  peer.is_replica = in.boolean();
  // Later versions may say more.
  const bool is_readable = peer.protocol > protocol::kNewest ? in.ok() : in.done();
  if (!is_readable || !is_node_id(peer.id) || !peer.incarnation) {
    fail("sent a malformed hello message");
  } else if (!wanted.empty() && wanted != self_.id) {
    fail("expected node " + wanted + ", but this is node " + self_.id);
  } else if (!expected_.empty() && peer.id != expected_) {
    fail("is node " + peer.id + ", not the expected node " + expected_);
  } else if (peer.id == self_.id) {
    meet_namesake(peer);
  } else if (peer.cluster_id && self_.cluster_id && peer.cluster_id != self_.cluster_id) {
    refuse_cluster(std::move(peer));
  } else {
    peer_ = std::move(peer);
    if (side_ == Side::kAcceptor) queue_hello();
  }
}

void Session::on_refusal(std::string_view payload) {
  Reader in(payload);
  const auto why = static_cast<Refusal>(in.u8());
  const std::string text = in.text(kRefusalBytesMax);
  if (!in.ok() || side_ == Side::kAcceptor) return fail("sent a malformed rejection message");
  refusal_ = why;
  fail("rejected this node: " + text);
}

void Session::refuse(Refusal why, std::string_view text) {
  output_.clear();
  frame(FrameType::kRefusal, [&](std::string& bytes) {
    Writer out(bytes);
    out.u8(static_cast<uint8_t>(why));
    out.bytes(text.substr(0, kRefusalBytesMax));
  });
}

// Another process may use a copy of this node's data directory.
void Session::meet_namesake(const PeerIdentity& peer) {
  met_itself_ =
      peer.incarnation == self_.incarnation && peer.boot == self_.boot && peer.process == self_.process;
  // Answer, so that the dialling end learns which node it has reached.
  if (side_ == Side::kAcceptor) queue_hello();
  if (met_itself_) {
    fail("is this node itself");
  } else {
    met_namesake_ = true;
    fail("has this node's ID " + self_.id +
         (peer.incarnation == self_.incarnation ? " and a copy of its data directory" : "") +
         ", and its address is " + peer.peer_address + "; give each node its own PATRONUS_NODE_ID" +
         (peer.incarnation == self_.incarnation ? " and data directory" : ""));
  }
}

// One of the two may continue the other's lost cluster as a new one; then the other must learn that.
void Session::refuse_cluster(PeerIdentity&& peer) {
  const std::string theirs = peer.cluster_id.hex();
  const std::string own = self_.cluster_id.hex();
  if (std::ranges::contains(self_.former, peer.cluster_id)) {
    if (side_ == Side::kAcceptor) queue_hello();
    fail("belongs to cluster " + theirs + ", which was abandoned and replaced by cluster " + own +
         "; it can rejoin with an empty data directory");
  } else if (std::ranges::contains(peer.former, self_.cluster_id)) {
    fail("reports that cluster " + own + " was abandoned and replaced by cluster " + theirs);
    successor_ = std::move(peer);
  } else {
    fail("belongs to cluster " + theirs + ", but this node belongs to cluster " + own);
  }
}

void Session::send(const Message& message) {
  PATRONUS_ASSERT(side_ == Side::kDialler && established(),
                  "messages go out over established links one dialled");
  frame(FrameType::kMessage, [&](std::string& bytes) { encode_message(bytes, message); });
}

void Session::relay(std::string_view payload) {
  PATRONUS_ASSERT(side_ == Side::kDialler && established(),
                  "requests are relayed over established links one dialled");
  frame(FrameType::kRelay, [&](std::string& bytes) { bytes.append(payload); });
}

void Session::goodbye() {
  if (established()) frame(FrameType::kGoodbye, [](std::string&) {});
}

std::string Session::take_output() { return std::exchange(output_, {}); }

void Session::reuse(std::string&& written) {
  if (!output_.empty() || written.capacity() > limits::kPeerBufferKept) return;
  written.clear();
  output_ = std::move(written);
}

void Session::drop_messages() {
  std::erase_if(messages_, [](const Message& one) { return !std::holds_alternative<LogReport>(one.body); });
  if (!messages_.empty()) messages_.erase(messages_.begin(), messages_.end() - 1);
  relayed_.clear();
}

bool Session::learn_cluster() {
  if (peer_->cluster_id && !peer_->rebuilds) return false;
  const auto request = std::ranges::find_if(
      messages_, [](const Message& one) { return one.cluster_id && is_request(one.body); });
  if (request == messages_.end()) return false;
  peer_->cluster_id = request->cluster_id;
  peer_->rebuilds = false;
  return true;
}

std::vector<Message> Session::take_messages() { return std::exchange(messages_, {}); }
std::vector<std::string> Session::take_relayed() { return std::exchange(relayed_, {}); }

void Session::fail(std::string why) { failure_ = std::move(why); }

}  // namespace patronus::peer
