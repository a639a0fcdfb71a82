// HTTP requests to nodes. A Question is one request. HTTPS is verified with the cluster's CA. Requests have a
// timeout, and use no redirects or proxies.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/contract/fields.h"
#include "io/protocols/curl/client.h"

namespace patronus::client {

struct Question {
  std::string method = "GET";
  std::string path;                  // including the query
  std::vector<std::string> headers;  // "Name: value"
  std::optional<std::string> body;
  std::string content_type = "application/json";
  bool with_token = true;  // the Router adds the caller's token
  // If set, a 2xx response that doesn't look like a node's counts as no response. A node's response has the
  // required fields of `response` or, if there are none, the header X-Patronus-Node.
  bool is_for_node = false;
  const contract::Object* response = nullptr;
  // For streaming. If the status is 200, this gets each chunk of the body as it arrives, and HttpReply::body
  // stays empty. It returns false to end the request. The timeout then is an idle timeout.
  std::function<bool(std::string_view part)> on_part = nullptr;
  // The timeout of this request, if it is longer than the client's timeout.
  Duration patience{};
  // If a reused connection turns out to be closed, libcurl sends the request again. So a write that isn't
  // safe to repeat uses a new connection, and isn't retried on another endpoint.
  bool is_safe_to_repeat = false;
  // Don't verify the server's certificate. The caller must verify the response in another way.
  bool trusts_anyone = false;
  // If set, the server must have this key (CURLOPT_PINNEDPUBLICKEY), also if its certificate isn't verified.
  std::string pinned_key;
  // For a caller that chooses the network path; see curl::Request. A zero connect_timeout means the client's
  // timeout.
  std::function<bool(int socket)> set_up_socket = nullptr;
  std::string server_address = {};
  Duration connect_timeout{};
};

using HttpReply = curl::Reply;

// Hints that are appended to error messages. Each program words them for its own users.
struct Advice {
  std::string_view untrusted;   // after a certificate that can't be verified
  std::string_view missing_ca;  // after the name of a file that doesn't exist
  std::string_view old_node;    // after an error that a node of an unsupported release would cause
};

// The error message for a request to `endpoint` that got no response (status 0).
[[nodiscard]] std::string failure_at(const std::string& endpoint, const HttpReply& reply);

class HttpClient {
 public:
  struct Settings {
    std::string ca;      // path of the CA certificates; empty: the system's CAs
    Duration timeout{};  // for a whole request
    Advice advice = {};
    std::function<void(SSL_CTX*)> set_up_tls = nullptr;
  };
  explicit HttpClient(Settings settings) : settings_(std::move(settings)) {}

  // A response longer than limits::kCtlAnswerBytesMax is an error.
  [[nodiscard]] HttpReply ask(const std::string& endpoint, const Question& request);
  // For ask_all() and end_by(), see curl::Client.
  [[nodiscard]] std::vector<HttpReply> ask_all(const std::vector<std::string>& endpoints,
                                               const Question& request,
                                               const std::function<bool(const HttpReply&)>& is_enough);
  void end_by(std::chrono::steady_clock::time_point time) { client_.end_by(time); }

 private:
  curl::Request with_settings(const std::string& endpoint, const Question& request) const;
  HttpReply or_nameless(const std::string& endpoint, const Question& request, HttpReply reply);

  Settings settings_;
  std::set<std::string> nameless_;  // endpoints whose certificate is accepted only without SNI
  curl::Client client_;
};

}  // namespace patronus::client
