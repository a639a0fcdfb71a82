// https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md describes the protocol.
#include "io/protocols/grpc/connection.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <span>

#include "core/base/assert.h"
#include "io/base/percent.h"
#include "io/protocols/grpc/limits.h"
#include "io/protocols/grpc/nghttp2.h"
#include "io/protocols/grpc/protobuf.h"

namespace patronus::grpc {
namespace {

constexpr size_t kHeaderOverhead = 32;
// The flow control windows are large enough not to slow a client down. limits::kGrpcInputMax bounds the
// memory instead.
constexpr uint32_t kCallWindow = limits::kMiB;
constexpr int32_t kConnectionWindow = 16 * limits::kMiB;

// Typical sizes for a unary call, used to reserve memory.
constexpr size_t kUsualEvents = 4;
constexpr size_t kUsualFramingBytes = 96;

std::array<nghttp2_nv, 2> response_headers(std::string_view status = "200") {
  return {header(":status", status), header("content-type", "application/grpc")};
}

// The final headers of a call: `first` (at most two), followed by grpc-status and grpc-message.
class Trailers {
 public:
  explicit Trailers(const Status& status, std::span<const nghttp2_nv> first = {})
      : code_(std::to_string(static_cast<int>(status.code))) {
    for (const nghttp2_nv& field : first) all_.at(size_++) = field;
    all_.at(size_++) = header("grpc-status", code_);
    if (status.text.empty()) return;
    text_ = percent_encoded(status.text, " :;,'\"/()");
    all_.at(size_++) = header("grpc-message", text_);
  }
  Trailers(const Trailers&) = delete;
  Trailers& operator=(const Trailers&) = delete;

  [[nodiscard]] const nghttp2_nv* data() const { return all_.data(); }
  [[nodiscard]] size_t size() const { return size_; }

 private:
  std::string code_;
  std::string text_;
  std::array<nghttp2_nv, 4> all_{};  // they point into code_ and text_
  size_t size_ = 0;
};

// Also accepts "+proto" or parameters after the type.
bool is_grpc_type(std::string_view type) {
  return type == "application/grpc" || type.starts_with("application/grpc+proto") ||
         type.starts_with("application/grpc;");
}

// Parses grpc-timeout: a number and a unit letter. nullopt if it is malformed or longer than a year.
std::optional<Duration> timeout_in(std::string_view text) {
  using namespace std::chrono_literals;
  constexpr std::array<Duration, 6> kUnits{1h, 1min, 1s, 1ms, 1us, 1ns};
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end + 1 != text.data() + text.size()) return std::nullopt;
  const size_t unit = std::string_view("HMSmun").find(*end);
  if (unit == std::string_view::npos || number > 365 * 24h / kUnits.at(unit)) return std::nullopt;
  return number * kUnits.at(unit);
}

}  // namespace

bool is_http_path(std::string_view path) {
  return path.starts_with("/version") || path.starts_with("/health") || path.starts_with("/v3/") ||
         path.starts_with("/v3beta/");
}

struct Connection::Access {
  static Connection& self(void* data) { return *static_cast<Connection*>(data); }

  static int begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* data) {
    if (frame->headers.cat == NGHTTP2_HCAT_REQUEST) self(data).calls_.try_emplace(frame->hd.stream_id);
    return 0;
  }

  static int take_header(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name_bytes,
                         size_t name_size, const uint8_t* value_bytes, size_t value_size, uint8_t,
                         void* data) {
    Call* call =
        frame->headers.cat == NGHTTP2_HCAT_REQUEST ? self(data).open_call(frame->hd.stream_id) : nullptr;
    if (call == nullptr) return 0;
    if (call->head_bytes > limits::kGrpcHeaderBytesMax) return 0;
    call->head_bytes += kHeaderOverhead + name_size + value_size;
    self(data).head_bytes_ += kHeaderOverhead + name_size + value_size;
    if (call->head_bytes > limits::kGrpcHeaderBytesMax) return 0;
    const std::string_view name = text_of(name_bytes, name_size);
    const std::string_view value = text_of(value_bytes, value_size);
    if (name == ":path") {
      call->head.method = value;
    } else if (name == ":method") {
      call->is_post = value == "POST";
    } else if (name == "content-type") {
      call->is_grpc = is_grpc_type(value);
    } else if (name == "token" || name == "authorization") {
      call->head.token = value;
    } else if (name == "user-agent") {
      call->head.is_of_python = value.contains("grpc-python");
    } else if (name == "x-request-id") {
      call->head.request_id = value;
    } else if (name == "grpc-timeout") {
      call->head.timeout = timeout_in(value);
    } else if (name == "hasleader") {
      call->head.needs_leader = value == "true";
    }
    return 0;
  }

  static int take_frame(nghttp2_session*, const nghttp2_frame* frame, void* data) {
    Connection& connection = self(data);
    const CallId id = frame->hd.stream_id;
    connection.has_greeted_ = true;
    if (frame->hd.type == NGHTTP2_RST_STREAM) connection.count_reset(id);
    const bool is_headers = frame->hd.type == NGHTTP2_HEADERS;
    Call* call = is_headers || frame->hd.type == NGHTTP2_DATA ? connection.open_call(id) : nullptr;
    if (call == nullptr) return 0;
    call->is_input_ended = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (is_headers && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
      connection.begin(id, *call);
    } else {
      connection.note(Event::Kind::kInput, id);
    }
    return 0;
  }

  static int take_data(nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* data) {
    self(data).take_data(id, text_of(bytes, size));
    return 0;
  }

  // A call stays open until both ends have ended it, so a client that still sends is told to stop.
  static int sent_frame(nghttp2_session* session, const nghttp2_frame* frame, void*) {
    const CallId id = frame->hd.stream_id;
    const bool ends = frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (!ends || nghttp2_session_get_stream_remote_close(session, id) != 0) return 0;
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
  }

  static int close_call(nghttp2_session*, int32_t id, uint32_t, void* data) {
    Connection& connection = self(data);
    const auto closed = connection.calls_.extract(id);
    if (closed.empty()) return 0;
    connection.head_bytes_ -= closed.mapped().head_bytes;
    connection.kept_bytes_ -= closed.mapped().kept_bytes;
    connection.input_bytes_ -= closed.mapped().input.rest().size();
    connection.output_bytes_ -= closed.mapped().output.rest().size();
    if (!closed.mapped().status) connection.note(Event::Kind::kEnded, id);
    return 0;
  }

  static ssize_t give_data(nghttp2_session* session, int32_t id, uint8_t* into, size_t capacity_bytes,
                           uint32_t* flags, nghttp2_data_source*, void* data) {
    Connection& connection = self(data);
    Call& call = connection.calls_.at(id);
    const std::string_view part = call.output.rest().substr(0, capacity_bytes);
    if (part.empty() && !call.status) return NGHTTP2_ERR_DEFERRED;
    std::copy_n(bytes_of(part), part.size(), into);
    call.output.drop(part.size());
    call.unread_since.reset();
    connection.output_bytes_ -= part.size();
    if (!call.status) {
      connection.note(Event::Kind::kSent, id);
    } else if (call.output.rest().empty()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const Trailers trailers(*call.status);
      connection.check(nghttp2_submit_trailer(session, id, trailers.data(), trailers.size()));
    }
    return static_cast<ssize_t>(part.size());
  }

  static nghttp2_session* new_session(Connection& connection) {
    const Callbacks own_callbacks = new_callbacks();
    nghttp2_session_callbacks* callbacks = own_callbacks.get();
    nghttp2_option* option = nullptr;
    const bool has_memory = nghttp2_option_new(&option) == 0;
    PATRONUS_ASSERT(has_memory, "there is memory for a connection");
    const std::unique_ptr<nghttp2_option, Deleter<nghttp2_option_del>> own_option(option);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, take_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, take_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, take_data);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, sent_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, close_call);
    // Go's client 3.5.0 sends an :authority that is no host, and jetcd may send an empty one.
    nghttp2_option_set_no_http_messaging(option, 1);
    nghttp2_option_set_no_closed_streams(option, 1);
    // The library's own limit reads a clock, so a simulation could not be repeated. See count_reset().
    nghttp2_option_set_stream_reset_rate_limit(option, UINT32_MAX, UINT32_MAX);
    nghttp2_session* session = nullptr;
    const int result = nghttp2_session_server_new2(&session, callbacks, &connection, option);
    PATRONUS_ASSERT(result == 0, "there is memory for a connection");
    return session;
  }
};

void Connection::Queue::drop(size_t count) {
  taken += count;
  if (2 * taken < bytes.size()) return;
  if (taken > 0) std::string(rest()).swap(bytes);
  taken = 0;
}

Connection::Connection() : session_(Access::new_session(*this), nghttp2_session_del) {
  const std::array<nghttp2_settings_entry, 3> settings{
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits::kGrpcCallsMax},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, limits::kGrpcHeaderBytesMax},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kCallWindow}}};
  check(nghttp2_submit_settings(session_.get(), NGHTTP2_FLAG_NONE, settings.data(), settings.size()));
  check(nghttp2_session_set_local_window_size(session_.get(), NGHTTP2_FLAG_NONE, 0, kConnectionWindow));
}

Connection::~Connection() = default;

void Connection::feed(Instant now, std::string_view bytes) {
  now_ = now;
  if (!is_broken_ && nghttp2_session_mem_recv(session_.get(), bytes_of(bytes), bytes.size()) < 0)
    is_broken_ = true;
}

Connection::Call* Connection::open_call(CallId id) {
  const auto at = calls_.find(id);
  return at == calls_.end() || at->second.status ? nullptr : &at->second;
}

void Connection::note(Event::Kind kind, CallId id) {
  events_.reserve(kUsualEvents);
  if (events_.empty() || events_.back().kind != kind || events_.back().call != id)
    events_.push_back({kind, id});
}

void Connection::begin(CallId id, Call& call) {
  if (call.head_bytes > limits::kGrpcHeaderBytesMax) {
    return finish(id, {Code::kResourceExhausted,
                       "the metadata exceeds " + std::to_string(limits::kGrpcHeaderBytesMax) + " bytes"});
  }
  if (!call.is_grpc && is_http_path(call.head.method)) {
    // After HTTP_1_1_REQUIRED, curl and browsers repeat the request with HTTP/1.1.
    call.status = Status{};
    return check(nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_HTTP_1_1_REQUIRED));
  }
  if (!call.is_post || !call.is_grpc)
    return finish(id, {Code::kInvalidArgument, "this port serves gRPC; JSON requests require HTTP/1.1"});
  note(Event::Kind::kBegan, id);
}

void Connection::take_data(CallId id, std::string_view data) {
  Call* call = open_call(id);
  if (call == nullptr) return;
  call->input.bytes += data;
  input_bytes_ += data.size();
  const std::string_view input = call->input.rest();
  if (input.size() >= kFrameHeadBytes && frame_size(input) > limits::kGrpcMessageBytesMax) {
    finish(id, {Code::kResourceExhausted, "the message exceeds the limit of " +
                                              std::to_string(limits::kGrpcMessageBytesMax) + " bytes"});
  } else if (input.size() > limits::kGrpcCallInputMax || input_bytes_ > limits::kGrpcInputMax) {
    finish(id, {Code::kUnavailable, "too many pending messages on this connection"});
  }
}

// Limits the rate of RST_STREAM (the "rapid reset" attack). By cancelling calls before their responses, a
// client could queue more work than the limit of concurrent calls allows.
void Connection::count_reset(CallId id) {
  if (const Call* call = open_call(id); call == nullptr || call->is_answered) return;
  resets_paid_ = std::max(resets_paid_, now_) + limits::kGrpcResetInterval;
  if (resets_paid_ - now_ > limits::kGrpcResetsAtOnce * limits::kGrpcResetInterval)
    check(nghttp2_session_terminate_session(session_.get(), NGHTTP2_ENHANCE_YOUR_CALM));
}

std::optional<Head> Connection::take_head(CallId id) {
  Call* call = open_call(id);
  return call == nullptr ? std::nullopt : std::optional(std::move(call->head));
}

std::optional<std::string> Connection::take_message(CallId id) {
  Call* call = open_call(id);
  if (call == nullptr) return std::nullopt;
  const std::string_view input = call->input.rest();
  if (input.size() < kFrameHeadBytes || input.size() - kFrameHeadBytes < frame_size(input)) {
    if (call->is_input_ended && !input.empty())
      finish(id, {Code::kInvalidArgument, "the last message is incomplete"});
    return std::nullopt;
  }
  if (input.front() != '\0') {
    finish(id, {Code::kUnimplemented,
                "compressed messages are not supported; disable compression in the client"});
    return std::nullopt;
  }
  std::string message(input.substr(kFrameHeadBytes, frame_size(input)));
  call->input.drop(kFrameHeadBytes + message.size());
  input_bytes_ -= kFrameHeadBytes + message.size();
  return message;
}

bool Connection::is_input_done(CallId id) const {
  const auto at = calls_.find(id);
  return at == calls_.end() || (at->second.is_input_ended && at->second.input.rest().empty());
}

void Connection::send(CallId id, std::string&& bytes) {
  Call* call = open_call(id);
  if (call == nullptr) return;
  output_bytes_ += bytes.size();
  if (call->output.bytes.empty()) {
    call->output.bytes = std::move(bytes);
  } else {
    call->output.bytes += bytes;
  }
  if (std::exchange(call->is_answered, true)) {
    (void)nghttp2_session_resume_data(session_.get(), id);  // fails if it isn't waiting for data
    return;
  }
  const auto headers = response_headers();
  const nghttp2_data_provider provider{{}, Access::give_data};
  check(nghttp2_submit_response(session_.get(), id, headers.data(), headers.size(), &provider));
}

void Connection::finish(CallId id, const Status& status) {
  Call* call = open_call(id);
  if (call == nullptr) return;
  call->status = status;
  input_bytes_ -= call->input.rest().size();
  call->input.drop(call->input.rest().size());
  call->head = {};
  note(Event::Kind::kEnded, id);
  if (call->is_answered) {
    (void)nghttp2_session_resume_data(session_.get(), id);
    return;
  }
  // A client that doesn't speak gRPC gets 415, because it would take 200 for a success.
  const auto first =
      response_headers(call->is_grpc || call->head_bytes > limits::kGrpcHeaderBytesMax ? "200" : "415");
  const Trailers headers(status, first);
  check(nghttp2_submit_response(session_.get(), id, headers.data(), headers.size(), nullptr));
}

void Connection::set_kept(CallId id, size_t bytes) {
  if (Call* call = open_call(id)) kept_bytes_ += bytes - std::exchange(call->kept_bytes, bytes);
}

size_t Connection::unsent(CallId id) const {
  const auto at = calls_.find(id);
  return at == calls_.end() ? 0 : at->second.output.rest().size();
}

void Connection::abandon_unread(Instant now, Duration timeout) {
  for (auto& [id, call] : calls_) {
    if (!call.status || !call.is_answered) continue;
    if (!call.unread_since) call.unread_since = now;
    if (now - *call.unread_since <= timeout) continue;
    call.unread_since = now;
    // With this code, clients resume a watch.
    check(nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_INTERNAL_ERROR));
  }
}

void Connection::announce_end() { check(nghttp2_submit_shutdown_notice(session_.get())); }

void Connection::refuse_calls() {
  if (std::exchange(refuses_calls_, true)) return;
  const CallId last = nghttp2_session_get_last_proc_stream_id(session_.get());
  check(nghttp2_submit_goaway(session_.get(), NGHTTP2_FLAG_NONE, last, NGHTTP2_NO_ERROR, nullptr, 0));
}

std::string Connection::take_output(size_t enough) {
  std::string output;
  while (!is_broken_ && output.size() < enough) {
    const uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_.get(), &bytes);
    if (size < 0) is_broken_ = true;
    if (size <= 0) break;
    if (output.empty())
      output.reserve(std::min(enough, static_cast<size_t>(size) + output_bytes_ + kUsualFramingBytes));
    output += text_of(bytes, static_cast<size_t>(size));
  }
  // Free unused capacity, for example if flow control held responses back: the socket's queue accounts only
  // for the size.
  if (output.capacity() > 2 * (output.size() + kUsualFramingBytes)) output.shrink_to_fit();
  return output;
}

bool Connection::has_output() const { return !is_broken_ && nghttp2_session_want_write(session_.get()) != 0; }

bool Connection::wants_read() const {
  return nghttp2_session_get_outbound_queue_size(session_.get()) <= limits::kGrpcFramesQueuedMax;
}

bool Connection::wants_close() const {
  return is_broken_ || (nghttp2_session_want_read(session_.get()) == 0 && !has_output());
}

size_t Connection::held_input() const {
  return input_bytes_ + head_bytes_ + calls_.size() * limits::kGrpcCallBytes;
}

}  // namespace patronus::grpc
