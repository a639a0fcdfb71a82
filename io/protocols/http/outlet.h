// The destination of a streamed response (Response::streams): an HTTP connection or a gRPC call.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/protocols/grpc/status.h"

namespace patronus::http {

class Outlet {
 public:
  virtual ~Outlet() = default;

  virtual void append(Instant now, std::string_view part) = 0;
  virtual void finish(Instant now, const grpc::Status& status) = 0;
  // Bytes that the client has not been sent yet.
  [[nodiscard]] virtual size_t unwritten() const = 0;
  // Reports how much memory the stream uses, which is charged to the client's connection.
  virtual void set_stream_bytes(size_t) {}
  // True if the connection was upgraded, as for a WebSocket, so that the stream gets the client's input.
  [[nodiscard]] virtual bool is_taken_over() const { return false; }
  // The next message that a gRPC client has sent after its request began.
  [[nodiscard]] virtual std::optional<std::string> take_message() { return std::nullopt; }
  // True if the gRPC client will send no more messages.
  [[nodiscard]] virtual bool is_input_done() const { return false; }
};

}  // namespace patronus::http
