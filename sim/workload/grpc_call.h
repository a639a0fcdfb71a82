// A gRPC call to etcd's API whose messages are given and taken as the JSON of the same API, so that one model
// checks both encodings. It has its own copy of etcd's schema.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/grpc/client.h"
#include "sim/workload/http_text.h"

namespace patronus::sim {

class GrpcCall {
 public:
  // `path` is that of the JSON API, such as /v3/kv/put. The client must outlive the call.
  GrpcCall(grpc::Client& client, std::string_view path, const grpc::Client::Metadata& metadata);

  void send(const std::string& json, bool is_last);
  void cancel() { client_.cancel(id_); }
  // Throws a Violation if the message doesn't fit the schema.
  [[nodiscard]] std::optional<std::string> take_message();
  [[nodiscard]] const std::optional<grpc::Status>& status() const { return client_.status(id_); }
  // What the JSON API would have answered instead of the next message or the error; nullopt until the call
  // has ended.
  [[nodiscard]] std::optional<HttpAnswer> take_answer();

 private:
  grpc::Client& client_;
  std::string_view request_type_;
  std::string_view response_type_;
  int32_t id_ = 0;
};

}  // namespace patronus::sim
