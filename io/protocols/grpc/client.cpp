#include "io/protocols/grpc/client.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/number_text.h"
#include "io/base/percent.h"
#include "io/protocols/grpc/protobuf.h"

namespace patronus::grpc {

struct Client::Access {
  static Call* call_of(void* data, int32_t id) {
    auto& calls = static_cast<Client*>(data)->calls_;
    const auto at = calls.find(id);
    return at == calls.end() ? nullptr : &at->second;
  }

  static int take_header(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name_bytes,
                         size_t name_size, const uint8_t* value_bytes, size_t value_size, uint8_t,
                         void* data) {
    Call* call = call_of(data, frame->hd.stream_id);
    const std::string_view name = text_of(name_bytes, name_size);
    const std::string_view value = text_of(value_bytes, value_size);
    if (call == nullptr) return 0;
    if (name == "grpc-message")
      call->received_status.text = percent_decoded(value).value_or(std::string(value));
    if (name != "grpc-status") return 0;
    const int64_t code = exact_number(value).value_or(-1);
    call->received_status.code = code >= 0 && code <= static_cast<int64_t>(Code::kUnauthenticated)
                                     ? static_cast<Code>(code)
                                     : Code::kUnknown;
    if (code == 0) call->received_status.text.clear();
    return 0;
  }

  static int take_frame(nghttp2_session*, const nghttp2_frame* frame, void* data) {
    if (frame->hd.type == NGHTTP2_GOAWAY) static_cast<Client*>(data)->is_sent_away_ = true;
    return 0;
  }

  static int take_data(nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* data) {
    if (Call* call = call_of(data, id)) call->input += text_of(bytes, size);
    return 0;
  }

  static int close_call(nghttp2_session*, int32_t id, uint32_t, void* data) {
    if (Call* call = call_of(data, id)) call->status = call->received_status;
    return 0;
  }

  static ssize_t give_data(nghttp2_session*, int32_t id, uint8_t* into, size_t capacity, uint32_t* flags,
                           nghttp2_data_source*, void* data) {
    Call* call = call_of(data, id);
    if (call == nullptr || (call->output.empty() && !call->is_output_ended)) return NGHTTP2_ERR_DEFERRED;
    const size_t size = std::min(capacity, call->output.size());
    std::copy_n(bytes_of(call->output), size, into);
    call->output.erase(0, size);
    if (call->output.empty() && call->is_output_ended) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }
};

Client::Client(std::string authority, bool has_tls, uint32_t window)
    : authority_(std::move(authority)), has_tls_(has_tls) {
  const Callbacks callbacks = new_callbacks();
  nghttp2_session_callbacks_set_on_header_callback(callbacks.get(), Access::take_header);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks.get(), Access::take_frame);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks.get(), Access::take_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks.get(), Access::close_call);
  nghttp2_session* session = nullptr;
  const nghttp2_settings_entry setting{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window};
  const bool has_memory =
      nghttp2_session_client_new(&session, callbacks.get(), this) == 0 &&
      nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, &setting, 1) == 0 &&
      nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, INT32_MAX) == 0;
  PATRONUS_ASSERT(has_memory, "there is memory for a connection");
  session_.reset(session);
}

int32_t Client::begin(std::string_view method, const Metadata& metadata) {
  std::vector<nghttp2_nv> headers{header(":method", "POST"),
                                  header(":scheme", has_tls_ ? "https" : "http"),
                                  header(":path", method),
                                  header(":authority", authority_),
                                  header("content-type", "application/grpc"),
                                  header("te", "trailers")};
  for (const auto& [name, value] : metadata) headers.push_back(header(name, value));
  const nghttp2_data_provider provider{{}, Access::give_data};
  const int32_t id =
      nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &provider, nullptr);
  Call& call = calls_[id];
  if (id < 0) call.status = call.received_status;
  return id;
}

void Client::send(int32_t call, std::string_view message, bool is_last) {
  calls_.at(call).output.append(frame_head(message.size())).append(message);
  calls_.at(call).is_output_ended = is_last;
  (void)nghttp2_session_resume_data(session_.get(), call);  // fails if it isn't waiting for data
}

void Client::cancel(int32_t call) {
  (void)nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, call, NGHTTP2_CANCEL);
}

std::string Client::take_output() {
  std::string output;
  const uint8_t* bytes = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_.get(), &bytes)) > 0;)
    output += text_of(bytes, static_cast<size_t>(size));
  return output;
}

bool Client::feed(std::string_view bytes) {
  return nghttp2_session_mem_recv(session_.get(), bytes_of(bytes), bytes.size()) >= 0;
}

std::optional<std::string> Client::take_message(int32_t call) {
  std::string& input = calls_.at(call).input;
  if (input.size() < kFrameHeadBytes || input.size() - kFrameHeadBytes < frame_size(input))
    return std::nullopt;
  std::string message = input.substr(kFrameHeadBytes, frame_size(input));
  input.erase(0, kFrameHeadBytes + message.size());
  return message;
}

}  // namespace patronus::grpc
