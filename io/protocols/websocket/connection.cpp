#include "io/protocols/websocket/connection.h"

#include <algorithm>
#include <cstring>

#include "core/base/assert.h"
#include "io/protocols/websocket/limits.h"

namespace patronus::websocket {
namespace {

// The frame with which wslay answers a client's close without a code, and also a wrong head of a frame. In
// the second case the client is sent the other one: 1002, protocol error.
constexpr std::string_view kCloseWithoutCode("\x88\x00", 2);
constexpr std::string_view kProtocolError("\x88\x02\x03\xea", 4);

// wslay refuses a message without data.
const uint8_t* bytes_of(std::string_view text) {
  static constexpr uint8_t kNothing = 0;
  return text.empty() ? &kNothing : reinterpret_cast<const uint8_t*>(text.data());
}

}  // namespace

wslay_event_context* Connection::context() {
  if (context_) return context_.get();
  const wslay_event_callbacks callbacks{read, write, nullptr, begin_frame, nullptr, nullptr, nullptr};
  wslay_event_context* made = nullptr;
  const int error = wslay_event_context_server_init(&made, &callbacks, this);
  PATRONUS_ASSERT(error == 0, "there is memory for a WebSocket");
  context_.reset(made);
  wslay_event_config_set_max_recv_msg_length(made, kFrameBytesMax);
  // Only control frames are kept.
  wslay_event_config_set_no_buffering(made, 1);
  return made;
}

void Connection::feed(std::string_view bytes) {
  if (is_closed()) return;
  input_ = bytes;
  // After an error, wslay has queued the frame that closes the connection, and reads no more.
  if (wslay_event_recv(context()) != 0) is_wrong_ = true;
  input_ = {};
  if (wslay_event_get_read_enabled(context_.get()) == 0) is_closing_ = true;
  if (wslay_event_get_queued_msg_count(context_.get()) > kPongsWaitingMax)
    close(CloseCode::kPolicy, "too many pings with unread pongs");
}

void Connection::send(std::string_view text) { queue(WSLAY_TEXT_FRAME, text); }

void Connection::ping() { queue(WSLAY_PING, {}); }

void Connection::queue(uint8_t opcode, std::string_view text) {
  if (is_closing()) return;
  const wslay_event_msg message{opcode, bytes_of(text), text.size()};
  if (wslay_event_queue_msg(context(), &message) != 0) is_broken_ = true;
}

void Connection::close(CloseCode code, std::string_view reason) {
  if (is_closing()) return;
  is_closing_ = true;
  if (wslay_event_queue_close(context(), static_cast<uint16_t>(code), bytes_of(reason), reason.size()) != 0)
    is_broken_ = true;
}

void Connection::take_output(std::string& out) {
  if (is_broken_ || !context_) return;
  output_ = &out;
  if (wslay_event_send(context_.get()) != 0) is_broken_ = true;
  output_ = nullptr;
  if (is_wrong_ && out.ends_with(kCloseWithoutCode)) {
    out.replace(out.size() - kCloseWithoutCode.size(), kCloseWithoutCode.size(), kProtocolError);
    is_wrong_ = false;
  }
  if (!is_closing() && unframed_ == 0 && !is_in_message_) context_.reset();
}

bool Connection::is_closed() const {
  return is_broken_ || (context_ && wslay_event_get_read_enabled(context_.get()) == 0 &&
                        wslay_event_get_write_enabled(context_.get()) == 0);
}

ssize_t Connection::read(wslay_event_context* context, uint8_t* buffer, size_t size, int, void* self) {
  std::string_view& input = static_cast<Connection*>(self)->input_;
  if (input.empty()) {
    wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
    return -1;
  }
  const size_t taken = std::min(size, input.size());
  std::memcpy(buffer, input.data(), taken);
  input.remove_prefix(taken);
  static_cast<Connection*>(self)->unframed_ += static_cast<int64_t>(taken);
  return static_cast<ssize_t>(taken);
}

ssize_t Connection::write(wslay_event_context*, const uint8_t* data, size_t size, int, void* self) {
  static_cast<Connection*>(self)->output_->append(reinterpret_cast<const char*>(data), size);
  return static_cast<ssize_t>(size);
}

void Connection::begin_frame(wslay_event_context*, const wslay_event_on_frame_recv_start_arg* frame,
                             void* self) {
  // RFC 6455 section 5.2: two bytes, the extended length, and the mask of a client. Longer frames are
  // refused.
  const uint64_t size = std::min<uint64_t>(frame->payload_length, kFrameBytesMax + 1);
  const int64_t head = 2 + (size > 125 ? 2 : 0) + 4;
  auto& connection = *static_cast<Connection*>(self);
  // A code has two bytes.
  if (frame->opcode == WSLAY_CONNECTION_CLOSE && frame->payload_length == 1) connection.is_wrong_ = true;
  connection.unframed_ -= head + static_cast<int64_t>(size);
  if (!wslay_is_ctrl_frame(frame->opcode)) connection.is_in_message_ = frame->fin == 0;
}

}  // namespace patronus::websocket
