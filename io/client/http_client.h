// HTTP requests to nodes. HTTPS is verified with the cluster's authority. There is a timeout, and no
// redirects or proxies.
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
  bool with_token = true;  // the Router adds it
  // Set for a request to a node. A success that isn't a node's response then counts as no response: it lacks
  // the certain fields of `response`, or, if there are none, the header that every node sends.
  bool is_for_node = false;
  const contract::Object* response = nullptr;
  // Set for a response without an end: if its status is 200, called with each part of the body as it
  // arrives, instead of HttpReply::body. The timeout then applies to silence, not to the whole request. It
  // returns false to end the request.
  std::function<bool(std::string_view part)> on_part = nullptr;
  // The response may take this long, if that is longer than the client's timeout.
  Duration patience{};
  // A connection that was used before may have ended; libcurl then sends the request again. If that could do
  // something twice, the request needs a new connection, and isn't sent to another endpoint either.
  bool is_safe_to_repeat = false;
  // Don't verify the server's certificate. The caller must verify the response in another way.
  bool trusts_anyone = false;
  // If set, the server must have this key (CURLOPT_PINNEDPUBLICKEY), also if its certificate isn't verified.
  std::string pinned_key;
  // For a caller that chooses its way to the server; see curl::Request. Zero: the client's timeout.
  std::function<bool(int socket)> set_up_socket = nullptr;
  std::string server_address = {};
  Duration connect_timeout{};
};

using HttpReply = curl::Reply;

// What error messages add, in the words of the program's users.
struct Advice {
  std::string_view untrusted;   // after a certificate that can't be verified
  std::string_view missing_ca;  // after the name of a file that doesn't exist
  std::string_view old_node;    // after an error that a node of an unsupported release would cause
};

// For a reply without a status: what has gone wrong at this endpoint.
[[nodiscard]] std::string failure_at(const std::string& endpoint, const HttpReply& reply);

class HttpClient {
 public:
  struct Settings {
    std::string ca;      // a file with authorities; empty for the system's
    Duration timeout{};  // for a whole request
    Advice advice = {};
    std::function<void(SSL_CTX*)> set_up_tls = nullptr;
  };
  explicit HttpClient(Settings settings) : settings_(std::move(settings)) {}

  // A response longer than limits::kCtlAnswerBytesMax is an error.
  [[nodiscard]] HttpReply ask(const std::string& endpoint, const Question& request);
  // For these two, see curl::Client.
  [[nodiscard]] std::vector<HttpReply> ask_all(const std::vector<std::string>& endpoints,
                                               const Question& request,
                                               const std::function<bool(const HttpReply&)>& is_enough);
  void end_by(std::chrono::steady_clock::time_point time) { client_.end_by(time); }

 private:
  curl::Request with_settings(const std::string& endpoint, const Question& request) const;
  HttpReply or_nameless(const std::string& endpoint, const Question& request, HttpReply reply);

  Settings settings_;
  std::set<std::string> nameless_;  // endpoints that are verified only if the client doesn't name them
  curl::Client client_;
};

}  // namespace patronus::client
