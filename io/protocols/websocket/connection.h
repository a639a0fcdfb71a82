// The server's end of a WebSocket (RFC 6455) after the handshake, without a socket: bytes in, bytes out. It
// answers pings, and closes the connection if the client breaks the protocol. What clients say is checked and
// ignored.
#pragma once

#include <wslay/wslay.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace patronus::websocket {

// RFC 6455 section 7.4.1, and the registry that it creates.
enum class CloseCode : uint16_t {
  kPolicy = 1008,
  kNoAnswer = 1011,  // to pings; other servers use this code for it too
  kRestart = 1012,   // connect again
  kTryLater = 1013,  // the client read too slowly
};

class Connection {
 public:
  Connection() = default;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection() = default;

  // Bytes from the client, in pieces of any size.
  void feed(std::string_view bytes);
  // Sends a message, which must be UTF-8. Once either end has begun to close, this and the next two do
  // nothing.
  void send(std::string_view text);
  void ping();
  // `reason` has at most 123 bytes.
  void close(CloseCode code, std::string_view reason);

  // Appends the frames to write.
  void take_output(std::string& out);
  // One of the ends has begun to close the connection.
  [[nodiscard]] bool is_closing() const { return is_closing_ || is_broken_; }
  // Both have, and everything was taken; or the connection can't continue.
  [[nodiscard]] bool is_closed() const;

 private:
  struct Free {
    void operator()(wslay_event_context* context) const { wslay_event_context_free(context); }
  };
  static ssize_t read(wslay_event_context* context, uint8_t* buffer, size_t size, int flags, void* self);
  static ssize_t write(wslay_event_context* context, const uint8_t* data, size_t size, int flags, void* self);
  static void begin_frame(wslay_event_context* context, const wslay_event_on_frame_recv_start_arg* frame,
                          void* self);

  // Makes the context if there is none.
  wslay_event_context* context();
  void queue(uint8_t opcode, std::string_view text);

  // It takes 8 KiB, so it exists only while there is something to send, or while a message from the client or
  // the end of the connection is incomplete.
  std::unique_ptr<wslay_event_context, Free> context_;
  int64_t unframed_ = 0;           // bytes read, less those of the frames whose head was read
  bool is_in_message_ = false;     // the client will send another fragment
  std::string_view input_;         // during feed()
  std::string* output_ = nullptr;  // during take_output()
  bool is_closing_ = false;
  bool is_broken_ = false;
  bool is_wrong_ = false;  // the client broke the protocol in a way for which wslay has no close code
};

}  // namespace patronus::websocket
