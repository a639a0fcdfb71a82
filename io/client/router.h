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

  // Tries another endpoint if one can't be reached, or answers 503 and did nothing; each at most once.
  [[nodiscard]] virtual HttpReply ask(const Question& request) { return ask_in_turn(request); }
  // All requests end by this time, as if no node had answered. Another thread may call it.
  void end_by(std::chrono::steady_clock::time_point time) { http_->end_by(time); }

  const std::vector<std::string>& endpoints() const { return endpoints_; }
  // The URL of a node's address, with the scheme of the endpoints.
  [[nodiscard]] std::string endpoint_at(const std::string& address) const;

 protected:
  // The cluster as seen from here.
  struct Outlook {
    HttpReply status;
    std::vector<std::string> endpoints;  // those that know most first
    bool has_leader = false;
  };

  virtual Question with_identity(Question request) const = 0;
  // With its own credentials, if any, in the only header.
  virtual Question status_request() const = 0;
  // The members that may stand in for the endpoints, as they were last seen.
  virtual std::vector<std::string> fallback_members() const = 0;
  virtual void found_members(const std::vector<std::string>& members) = 0;

  HttpReply ask_at(const std::string& endpoint, const Question& request);
  HttpReply ask_in_turn(const Question& request);
  // Asks all endpoints for the status at once. If none has a leader, it also asks the members.
  Outlook look_around();
  void note_members(const HttpReply& status);

  std::vector<std::string> endpoints_;
  std::optional<HttpClient> http_;  // the derived class makes it
  std::optional<Outlook> outlook_;
  bool is_refused_ = false;  // a request for the status has got 401
  uint64_t doubtful_ = 0;    // requests that have failed, but may have taken effect

 private:
  std::vector<HttpReply> ask_for_status(const std::vector<std::string>& endpoints);
};

// Checks an endpoint and completes it: "host:port" means HTTPS. Plain HTTP is allowed only on loopback, since
// others could read the token. `option` is for the message.
Result<> complete_endpoint(std::string& endpoint, std::string_view option = "--endpoint");
// The body as a JSON object; an empty object if it isn't one.
[[nodiscard]] picojson::value json_of(const HttpReply& reply);

}  // namespace patronus::client
