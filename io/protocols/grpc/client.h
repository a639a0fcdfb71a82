// The client's end of a gRPC connection, without a socket: for the import from etcd, and for tests.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/protocols/grpc/nghttp2.h"
#include "io/protocols/grpc/status.h"

namespace patronus::grpc {

class Client {
 public:
  using Metadata = std::vector<std::pair<std::string, std::string>>;

  // `window`: how many bytes of a call the server may send before they are acknowledged.
  Client(std::string authority, bool has_tls, uint32_t window = INT32_MAX);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Starts a call and returns its ID, which the other functions take as `call`.
  [[nodiscard]] int32_t begin(std::string_view method, const Metadata& metadata);
  void send(int32_t call, std::string_view message, bool is_last);
  void cancel(int32_t call);
  [[nodiscard]] std::string take_output();

  // Takes bytes from the server. Returns false if they are not valid HTTP/2.
  [[nodiscard]] bool feed(std::string_view bytes);
  [[nodiscard]] std::optional<std::string> take_message(int32_t call);
  // nullopt until the call has ended.
  [[nodiscard]] const std::optional<Status>& status(int32_t call) const { return calls_.at(call).status; }
  void forget(int32_t call) { calls_.erase(call); }
  // The server has sent GOAWAY.
  [[nodiscard]] bool is_sent_away() const { return is_sent_away_; }

 private:
  struct Access;  // for nghttp2's callbacks
  struct Call {
    std::string output;
    bool is_output_ended = false;
    std::string input;
    Status received_status{Code::kUnavailable, "the call ended without a gRPC status"};
    std::optional<Status> status;
  };

  std::string authority_;
  bool has_tls_;
  std::map<int32_t, Call> calls_;
  bool is_sent_away_ = false;
  Session session_;
};

}  // namespace patronus::grpc
