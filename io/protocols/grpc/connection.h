// The server's end of a gRPC connection over HTTP/2, without a socket or a clock: bytes in, calls and their
// messages out; messages and statuses in, bytes out. It rejects requests that aren't gRPC or exceed a limit.
// After each use, the owner must check take_events(), take_output(), wants_read() and wants_close().
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/protocols/grpc/status.h"

struct nghttp2_session;

namespace patronus::grpc {

using CallId = int32_t;

// What a call's headers say.
struct Head {
  std::string method;  // such as /etcdserverpb.KV/Put
  std::string token;   // the metadata `token` or `authorization`
  std::string request_id;
  bool needs_leader = false;  // the metadata `hasleader`
  std::optional<Duration> timeout = {};
  bool is_of_python = false;  // the user-agent says that the client is grpc-python
};

// The paths that etcd serves as plain HTTP on its port for gRPC.
[[nodiscard]] bool is_http_path(std::string_view path);

struct Event {
  enum class Kind : uint8_t {
    kBegan,
    kInput,  // the client has sent data, or has ended its input
    kSent,   // unsent() has decreased
    kEnded,  // by finish(), a refusal or the client; what the owner still sends is ignored
  };
  Kind kind = Kind::kBegan;
  CallId call = 0;
};

class Connection {
 public:
  Connection();
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void feed(Instant now, std::string_view bytes);
  // An event may be about a call that the owner doesn't know, since it was refused.
  [[nodiscard]] std::vector<Event> take_events() { return std::exchange(events_, {}); }
  [[nodiscard]] bool has_events() const { return !events_.empty(); }

  // nullopt if the call has ended.
  [[nodiscard]] std::optional<Head> take_head(CallId id);
  // The next message, if all of it has come.
  [[nodiscard]] std::optional<std::string> take_message(CallId id);
  // The client sends no more, and all its messages were taken.
  [[nodiscard]] bool is_input_done(CallId id) const;
  // Queues response bytes: messages with their gRPC frame headers, in chunks of any size.
  void send(CallId id, std::string&& bytes);
  // Ends the call. The status is sent after all queued bytes.
  void finish(CallId id, const Status& status);
  // Bytes of the call that aren't in the output yet, for example because the client takes no more of them.
  [[nodiscard]] size_t unsent(CallId id) const;
  // Records that the owner uses `bytes` of memory for the call. kept_bytes() includes them until the call is
  // closed.
  void set_kept(CallId id, size_t bytes);
  // Resets finished calls whose response the client has not read for `timeout`. Call this regularly.
  void abandon_unread(Instant now, Duration timeout);

  // Sends a first GOAWAY, which asks the client to start no more calls. Calls in flight are still accepted.
  void announce_end();
  // Sends the final GOAWAY. The connection closes when its last call ends.
  void refuse_calls();

  // Returns bytes for the socket: at least `enough`, or all that are ready.
  [[nodiscard]] std::string take_output(size_t enough);
  [[nodiscard]] bool has_output() const;
  [[nodiscard]] bool wants_read() const;
  [[nodiscard]] bool wants_close() const;
  [[nodiscard]] bool has_greeted() const { return has_greeted_; }
  [[nodiscard]] size_t held_input() const;
  [[nodiscard]] size_t held_output() const { return output_bytes_; }
  [[nodiscard]] size_t kept_bytes() const { return kept_bytes_; }

 private:
  struct Access;  // for nghttp2's callbacks
  // A byte queue; the first `taken` bytes are already consumed.
  struct Queue {
    std::string bytes;
    size_t taken = 0;

    [[nodiscard]] std::string_view rest() const { return std::string_view(bytes).substr(taken); }
    void drop(size_t count);
  };
  struct Call {
    Head head;
    size_t head_bytes = 0;
    size_t kept_bytes = 0;
    bool is_post = false;
    bool is_grpc = false;
    Queue input;
    bool is_input_ended = false;
    Queue output;
    bool is_answered = false;  // the response's headers are on their way
    std::optional<Status> status;
    std::optional<Instant> unread_since;
  };

  // Null if the call has ended.
  [[nodiscard]] Call* open_call(CallId id);
  void begin(CallId id, Call& call);
  void take_data(CallId id, std::string_view data);
  void count_reset(CallId id);
  void note(Event::Kind kind, CallId id);
  void check(int result) { is_broken_ = is_broken_ || result != 0; }

  std::map<CallId, Call> calls_;
  std::vector<Event> events_;
  size_t head_bytes_ = 0;
  size_t input_bytes_ = 0;
  size_t output_bytes_ = 0;
  size_t kept_bytes_ = 0;
  Instant now_;
  Instant resets_paid_;  // leaky bucket: the time at which the client's past resets no longer count
  bool has_greeted_ = false;
  bool is_broken_ = false;
  bool refuses_calls_ = false;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
};

}  // namespace patronus::grpc
