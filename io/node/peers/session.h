// One connection between two nodes, without the socket: bytes in, messages out. The dialling end says hello
// first, and sends messages once the other end has answered. The accepting end answers and receives.
//
//   frame: length of payload (4), CRC-32C of type and payload (4), type (1), payload
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/node/event.h"
#include "core/node/message.h"

namespace patronus::peer {

inline constexpr size_t kFrameHeaderBytes = 9;

enum class Side : uint8_t { kDialler, kAcceptor };

// Why the accepting end refuses a node of its own cluster. The numbers are permanent.
enum class Refusal : uint8_t {
  kSameId = 1,   // another running node has its id
  kCopy = 2,     // another running node has its id and its data directory
  kRevoked = 3,  // its certificate is on the deny list
};

class Session {
 public:
  // `expected` is the id of the node to reach; empty if it isn't known in advance.
  Session(Side side, PeerIdentity self, NodeId expected, Instant now);

  // Takes received bytes. Ignores them after a failure.
  void feed(std::string_view bytes);
  // Bytes to write; empty if there are none.
  [[nodiscard]] std::string take_output();
  // Gives back the string of take_output() once it is written, so that the next output needs no new memory.
  void reuse(std::string&& written);
  size_t output_bytes() const { return output_.size(); }

  // Both ends have said hello and accepted each other.
  bool established() const { return peer_.has_value() && failure_.empty(); }
  const PeerIdentity& peer() const { return *peer_; }

  // Queues a message. Only the dialling end of an established session sends.
  void send(const Message& message);
  // Messages that have arrived completely, in order.
  [[nodiscard]] std::vector<Message> take_messages();
  // Frees what has arrived; senders repeat it. The latest LogReport stays, since what follows relies on it.
  void drop_messages();
  // A peer that said hello with an empty disk has joined a cluster if it asks for votes or leads. Updates
  // peer() from the messages that were not taken yet, and returns true if that has changed it.
  [[nodiscard]] bool learn_cluster();

  // Like send() and take_messages(), for bytes that only the nodes' HTTP servers understand
  // (io/node/operations/relay.h).
  void relay(std::string_view bytes);
  [[nodiscard]] std::vector<std::string> take_relayed();

  // Tells the other end that this node leaves on purpose.
  void goodbye();
  // The other end has left on purpose.
  bool said_goodbye() const { return said_goodbye_; }

  // The accepting end tells the other one why it closes the connection, instead of a hello that it hasn't
  // sent yet.
  void refuse(Refusal why, std::string_view text);
  // After a failure: why the other end has refused this node. failure() has its text.
  std::optional<Refusal> refusal() const { return refusal_; }

  // Why the connection must be closed; empty if it is fine.
  const std::string& failure() const { return failure_; }
  // After a failure: true if the other end is this same process.
  bool met_itself() const { return met_itself_; }
  // After a failure: true if the other end is another process with this node's id.
  bool met_namesake() const { return met_namesake_; }
  // After a failure: the other end, if it has abandoned this node's cluster and continues it as a new one.
  const std::optional<PeerIdentity>& successor() const { return successor_; }
  // The handshake must be complete by then.
  Instant deadline() const { return established() ? Instant::never() : handshake_deadline_; }

 private:
  enum class FrameType : uint8_t { kHello = 1, kMessage = 2, kGoodbye = 3, kRelay = 4, kRefusal = 5 };

  size_t read_frames(std::string_view input);
  void queue_hello();
  void on_frame(FrameType type, std::string_view payload);
  void on_hello(std::string_view payload);
  void on_refusal(std::string_view payload);
  void meet_namesake(const PeerIdentity& peer);
  void refuse_cluster(PeerIdentity&& peer);
  void fail(std::string why);
  // Writes a frame whose payload `fill` appends.
  template <typename Fill>
  void frame(FrameType type, Fill&& fill);

  Side side_;
  PeerIdentity self_;
  NodeId expected_;
  std::optional<PeerIdentity> peer_;
  bool said_goodbye_ = false;
  bool met_itself_ = false;
  bool met_namesake_ = false;
  std::optional<PeerIdentity> successor_;
  std::optional<Refusal> refusal_;
  std::string failure_;
  Instant handshake_deadline_;
  std::string input_;
  std::string output_;
  std::vector<Message> messages_;
  std::vector<std::string> relayed_;
};

}  // namespace patronus::peer
