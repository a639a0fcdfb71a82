// A response without a known end: events for a client that watches something, or a connection that speaks
// another protocol after status 101.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/protocols/grpc/status.h"

namespace patronus {

class Stream {
 public:
  struct Turn {
    Now now;
    size_t room = 0;             // bytes that the client may be sent now; the last message may exceed this
    bool drains = false;         // this node stops serving clients
    bool is_input_done = false;  // a gRPC client has ended its half
  };
  enum class Next : uint8_t {
    kWait,      // for Streams::wake(), deadline(), or bytes from the client
    kContinue,  // there is more to do, as soon as the client has read enough
    kEnd,       // the stream is complete
  };

  Stream() = default;
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Appends what the client is sent next. A stream keeps no queue of its own: it reads from what all clients
  // share, so a slow reader costs nothing. If the node drains, it says so to the client and ends soon.
  [[nodiscard]] virtual Next turn(const Turn& turn, std::string& out) = 0;
  // Bytes from the client after status 101, or a message of a gRPC client. A turn follows.
  virtual void received(std::string_view, Now) {}
  // Besides limits::kStreamBytes, as of its last turn.
  [[nodiscard]] virtual size_t memory_bytes() const { return 0; }
  // When it needs a turn at the latest.
  [[nodiscard]] virtual Instant deadline() const { return Instant::never(); }
  // What a gRPC client is told after Next::kEnd. If something is wrong, its next request finds out what.
  [[nodiscard]] virtual grpc::Status ending() const {
    return {grpc::Code::kUnavailable, "this node closed the stream; try again"};
  }

  // Set by turn() when it tells the client that a watch has missed changes. The caller resets it.
  bool has_missed_changes = false;
};

}  // namespace patronus
