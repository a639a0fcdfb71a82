// One HTTP/1.1 server connection (RFC 9112) without a socket: bytes in, whole requests out; responses in,
// bytes out. It has no clock either; the caller passes the time.
//
// The owner calls feed() with what it has read, takes every next_request(), calls respond() for each in any
// order, writes take_output() and reports that with on_written(), and calls on_time() at deadline(). After
// any of these calls it checks wants_read(), take_output(), wants_close() and deadline() again.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/protocols/http/answer_writer.h"
#include "io/protocols/http/body_reader.h"
#include "io/protocols/http/head_scanner.h"
#include "io/protocols/http/limits.h"
#include "io/protocols/http/message.h"
#include "io/protocols/http/outlet.h"
#include "io/protocols/http/refusal.h"

namespace patronus::http {

using StreamId = uint64_t;  // number of the request on its connection, from 1

struct Incoming {
  StreamId id = 0;
  Request request;
};

class Connection final : public Outlet {
 public:
  // `now` is when the connection was accepted. With `wall`, responses that the connection sends before the
  // first respond() have a Date too.
  Connection(const Limits& limits, Instant now, std::optional<WallTime> wall = std::nullopt);

  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  Connection(Connection&&) = default;
  Connection& operator=(Connection&&) = default;
  ~Connection() override = default;

  // Writes the responses with which the connection itself refuses requests, instead of problem_response().
  // They always close the connection.
  using RefusalWriter = std::function<Response(const Refusal&)>;
  void set_refusal_writer(RefusalWriter writer) { refusal_writer_ = std::move(writer); }

  // Called when a request's headers have arrived but not all of its body, and before the client is told to
  // send it (Expect: 100-continue). Returns the maximum size of the body, or a response that refuses the
  // request and closes the connection.
  using BodyJudge = std::function<Result<size_t, Response>(const Request& head)>;
  void set_body_judge(BodyJudge judge) { body_judge_ = std::move(judge); }

  // Bytes from the client, in pieces of any size. Bytes after the last request that will be served are
  // ignored.
  void feed(Instant now, std::string_view bytes);
  // The client will send nothing more. Complete requests are still answered.
  void end_of_input(Instant now);

  // The next complete request, in the order of arrival; nullopt if there is none. Each must be answered with
  // respond().
  [[nodiscard]] std::optional<Incoming> next_request();
  [[nodiscard]] bool has_request() const { return ready_at_ != ready_.size(); }
  // What next_request() would return. There must be one.
  [[nodiscard]] const Request& waiting_request() const { return ready_[ready_at_].request; }

  // Answers a request, in any order; responses are sent in the order of the requests. Ignores a second
  // response to the same request, and responses to requests that the connection has dropped.
  void respond(Instant now, WallTime wall, StreamId id, Response&& answer);

  // append() adds to the body of a response with Response::streams; `part` is not empty. finish() ends the
  // body, and then the connection closes. Without such a response both do nothing. After status 101 the owner
  // keeps what it reads, and doesn't call feed().
  void append(Instant now, std::string_view part) override;
  void finish(Instant now);
  void finish(Instant now, const grpc::Status&) override { finish(now); }
  [[nodiscard]] bool is_streaming() const { return body_stream_ != BodyStream::kNone; }
  // A response with status 101 was sent: what follows, in both directions, is not HTTP.
  [[nodiscard]] bool is_taken_over() const override { return body_stream_ == BodyStream::kOther; }
  void set_stream_bytes(size_t bytes) override { stream_bytes_ = bytes; }
  [[nodiscard]] size_t stream_bytes() const { return stream_bytes_; }
  // Bytes of output that on_written() has not reported yet.
  [[nodiscard]] size_t unwritten() const override { return unwritten_; }

  // Returns the bytes to write; empty if there are none. The second form swaps strings, so a caller that
  // always passes the same string saves the allocation.
  [[nodiscard]] std::string take_output();
  void take_output(std::string& into);
  [[nodiscard]] bool has_output() const { return !output_.empty(); }
  // `bytes` of the output have been written.
  void on_written(Instant now, size_t bytes);

  // False while the owner should not read, because the pipeline is full or too much output is unwritten. True
  // after the connection has failed: closing a socket with unread input could destroy the last response.
  [[nodiscard]] bool wants_read() const;
  // True if the connection should be closed: all responses are written, or it can't continue.
  [[nodiscard]] bool wants_close() const;

  // Accepts no further requests. Those already accepted are answered, the last one with Connection: close. A
  // request that is arriving is still served if no other is pending, or if its body has begun.
  void drain();

  // When on_time() must be called; Instant::never() if there is no timeout.
  [[nodiscard]] Instant deadline() const;
  // Acts on an expired timeout: sends 408 if a request had begun, otherwise closes the connection.
  void on_time(Instant now);

  // Bytes held: input, requests that are arriving or not taken yet, responses that wait, output.
  [[nodiscard]] size_t buffered_bytes() const;
  // A part of a request has arrived.
  [[nodiscard]] bool is_receiving() const {
    return phase_ == Phase::kBody || (!is_stopped_ && has_partial_head());
  }
  // Requests whose responses aren't in the output yet.
  [[nodiscard]] size_t requests_in_flight() const { return static_cast<size_t>(next_id_ - first_id_); }

 private:
  enum class Phase : uint8_t { kHead, kBody };

  // What the connection remembers of a request until its response is in the output.
  struct Slot {
    bool is_head = false;
    bool keep_alive = true;
    bool is_http10 = false;
    bool is_answered = false;
    Response answer;
  };

  [[nodiscard]] bool is_paused() const;
  [[nodiscard]] bool has_partial_head() const;
  [[nodiscard]] Slot& slot_of(StreamId id) { return slots_[id - first_id_]; }
  void pump_buffered(Instant now);
  [[nodiscard]] size_t pump(Instant now, std::string_view data);
  [[nodiscard]] bool pump_head(Instant now, std::string_view& data);
  [[nodiscard]] bool pump_body(Instant now, std::string_view& data);
  [[nodiscard]] std::optional<Refusal> begin_request(std::string_view data, Framing& framing);
  void finish_request();
  void fail(Instant now, const Refusal& refusal, bool is_head);
  void end_with(Instant now, Response&& answer, bool is_head);
  // Returns false if the request is refused.
  [[nodiscard]] bool judge_body(Instant now);
  [[nodiscard]] bool may_switch(const Slot& slot) const;
  void stop();
  void abandon();
  void flush(Instant now);
  void note_output(Instant now, size_t size_before);
  [[nodiscard]] std::optional<WallTime> wall_at(Instant now) const;

  Limits limits_;
  RefusalWriter refusal_writer_;
  BodyJudge body_judge_;
  Phase phase_ = Phase::kHead;
  bool is_stopped_ = false;    // no more requests will be read
  bool is_abandoned_ = false;  // no more responses will be written
  bool is_draining_ = false;
  bool is_input_ended_ = false;
  bool was_paused_ = false;
  bool is_blank_line_skipped_ = false;
  bool is_continue_owed_ = false;
  bool is_body_judged_ = false;
  bool is_http10_ = false;  // of the request that is arriving
  // HTTP/1.0 has no chunks: the body ends when the connection closes. kOther: another protocol.
  enum class BodyStream : uint8_t { kNone, kPlain, kChunked, kOther };
  BodyStream body_stream_ = BodyStream::kNone;
  size_t stream_bytes_ = 0;

  HeadScanner head_;
  BodyReader body_;
  Request request_;  // the request that is arriving
  std::string input_;
  size_t input_at_ = 0;

  std::vector<Incoming> ready_;
  size_t ready_at_ = 0;
  size_t ready_bytes_ = 0;

  std::vector<Slot> slots_;  // for the ids from first_id_ up to next_id_
  StreamId first_id_ = 1;
  StreamId next_id_ = 1;
  size_t waiting_bytes_ = 0;  // bodies of responses that wait for earlier ones

  std::string output_;
  size_t unwritten_ = 0;  // output not yet reported by on_written(), taken or not

  Instant phase_since_;
  Instant idle_since_;
  Instant progress_at_;
  std::optional<WallTime> wall_;
  Instant wall_since_;
  DateText date_;
};

}  // namespace patronus::http
