// WebSockets that send messages until an end closes them.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "io/node/gateway/permit.h"
#include "io/node/streams/stream.h"
#include "io/protocols/websocket/connection.h"

namespace patronus {

// Where the messages come from. It wakes the stream when there are new ones.
class MessageSource {
 public:
  enum class State : uint8_t {
    kSentAll,
    kHasMore,
    kTooSlow,  // the client lacks messages that are no longer known here
  };
  MessageSource() = default;
  virtual ~MessageSource() = default;
  MessageSource(const MessageSource&) = delete;
  MessageSource& operator=(const MessageSource&) = delete;

  // Sends messages of about `room` bytes at most.
  [[nodiscard]] virtual State send(websocket::Connection& to, size_t room) = 0;
};

class SocketStream final : public Stream {
 public:
  SocketStream(Permit permit, std::unique_ptr<MessageSource> source, Now now);

  Next turn(const Turn& turn, std::string& out) override;
  void received(std::string_view bytes, Now now) override;
  Instant deadline() const override;

 private:
  // Checks the client's permission, and whether it is still there.
  void check(Now now);
  void close(websocket::CloseCode code, std::string_view reason, Now now);

  Permit permit_;
  std::unique_ptr<MessageSource> source_;
  websocket::Connection socket_;
  Instant next_check_;
  Instant asked_at_ = Instant::never();   // the first ping that the client hasn't answered
  Instant closes_at_ = Instant::never();  // even if the client doesn't answer
};

}  // namespace patronus
