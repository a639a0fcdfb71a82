// HTTP requests with libcurl. HTTPS is verified with the cluster's authority. There is a timeout, and no
// redirects or proxies.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/protocols/tls/revocation.h"

namespace patronus::ctl {

struct HttpRequest {
  std::string method = "GET";
  std::string url;
  std::vector<std::string> headers;  // "Name: value"
  std::string body;
  bool has_body = false;
  // Set for a response without an end: if its status is 200, called with each part of the body as it
  // arrives, instead of HttpReply::body. The timeout then applies to silence, not to the whole request. It
  // returns false to end the request.
  std::function<bool(std::string_view part)> on_part = nullptr;
  // The response may take this long, if that is longer than the client's timeout.
  Duration patience{};
  // A connection that was used before may have ended; libcurl then sends the request again. If that could do
  // something twice, the request needs a new connection.
  bool is_safe_to_repeat = false;
  // Don't verify the server's certificate. The caller must verify the response in another way.
  bool trusts_anyone = false;
  // If set, the server must have this key (CURLOPT_PINNEDPUBLICKEY), also if its certificate isn't verified.
  std::string pinned_key;
};

struct HttpReply {
  // 0 if there was no response; `error` then has the reason.
  int status = 0;
  std::string error;
  bool was_sent = false;             // without a response: the node may have received the request
  bool was_streamed = false;         // HttpRequest::on_part was called
  bool certificate_expired = false;  // whether that is why there was no response
  std::vector<std::pair<std::string, std::string>> headers;  // names in lower case
  std::string body;

  // The first value of this header, or empty. `name` must be lower case.
  std::string_view header(std::string_view name) const;
};

class HttpClient {
 public:
  // `ca` is a file with authorities; empty for the system's. `timeout` is for a whole request. Certificates
  // in `revoked` are refused; it may be null.
  HttpClient(std::string ca, Duration timeout, std::shared_ptr<const tls::RevocationLists> revoked = nullptr);
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // A response longer than limits::kCtlAnswerBytesMax is an error.
  [[nodiscard]] HttpReply ask(const HttpRequest& request);
  // Sends several requests at once. When `is_enough` returns true for a reply, the others are cancelled and
  // count as unanswered.
  [[nodiscard]] std::vector<HttpReply> ask_all(const std::vector<HttpRequest>& requests,
                                               const std::function<bool(const HttpReply&)>& is_enough);

  // Requests that still run at this time end without a response; later ones fail at once. Another thread may
  // call this, to cancel a request.
  void end_by(std::chrono::steady_clock::time_point time);

 private:
  class Transfer;

  bool is_over() const { return std::chrono::steady_clock::now() >= end_.load(); }

  std::string ca_;
  Duration timeout_;
  std::shared_ptr<const tls::RevocationLists> revoked_;
  void* handle_;  // a CURL multi handle; it keeps connections open between requests
  std::atomic<std::chrono::steady_clock::time_point> end_ = std::chrono::steady_clock::time_point::max();
};

}  // namespace patronus::ctl
