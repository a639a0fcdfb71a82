// Sends requests to a cluster. An endpoint is the URL of a node or of a load balancer. The router chooses one
// that has a leader, and tries others when it fails. A derived class knows the credentials.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/client/requests.h"

namespace patronus::client {

// For one thread at a time.
class Router {
 public:
  explicit Router(std::vector<std::string> endpoints) : endpoints_(std::move(endpoints)) {}
  virtual ~Router() = default;

  // Sends the request. Tries the next endpoint if one is unreachable, or returns 503 without having applied
  // the request. Each endpoint is tried at most once.
  [[nodiscard]] virtual HttpReply ask(const Question& request) { return ask_in_turn(request); }
  // Sets a deadline: requests that still run then fail without a response. Another thread may call this.
  void end_by(std::chrono::steady_clock::time_point time) { http_->end_by(time); }

  const std::vector<std::string>& endpoints() const { return endpoints_; }
  // The URL of a node's address, with the scheme of the endpoints.
  [[nodiscard]] std::string endpoint_at(const std::string& address) const;

 protected:
  // The result of requesting the cluster's status from all endpoints.
  struct Outlook {
    HttpReply status;
    std::vector<std::string> endpoints;  // the best first: those with a leader, then those with a full status
    bool has_leader = false;
  };

  virtual Question with_identity(Question request) const = 0;
  // The request for the cluster's status. Its only header, if it has one, carries the credentials.
  virtual Question status_request() const = 0;
  // The last known members' URLs, which are tried if no endpoint has a leader. found_members() stores them.
  virtual std::vector<std::string> fallback_members() const = 0;
  virtual void found_members(const std::vector<std::string>& members) = 0;

  HttpReply ask_at(const std::string& endpoint, const Question& request);
  HttpReply ask_in_turn(const Question& request);
  // Asks all endpoints for the status at once. If none has a leader, it also asks the members.
  Outlook look_around();
  void note_members(const HttpReply& status);

  std::vector<std::string> endpoints_;
  std::optional<HttpClient> http_;  // the derived class creates it
  std::optional<Outlook> outlook_;
  bool is_refused_ = false;  // a status request has returned 401
  uint64_t doubtful_ = 0;    // the number of requests that failed, but may have taken effect

 private:
  std::vector<HttpReply> ask_for_status(const std::vector<std::string>& endpoints);
};

// Checks an endpoint and completes it: "host:port" means HTTPS. Plain HTTP is allowed only on loopback, since
// others could read the token. `option` names the endpoint's source in the error message.
Result<> complete_endpoint(std::string& endpoint, std::string_view option = "--endpoint");
// The body as a JSON object; an empty object if it isn't one.
[[nodiscard]] picojson::value json_of(const HttpReply& reply);

}  // namespace patronus::client
