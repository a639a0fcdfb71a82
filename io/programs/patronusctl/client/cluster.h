// Sends requests to a cluster: selects an endpoint and uses the current login.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/base/json/members.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/programs/patronusctl/client/session_file.h"

namespace patronus::ctl {

// Options for all verbs, from the command line or the environment.
struct Connection {
  std::vector<std::string> endpoints;  // empty: a development node, the session's, or https://127.0.0.1:8443
  std::string ca;                      // empty: from the session, else the system's
  std::string crl;                     // empty: the ca.crl beside `ca`, if it exists
  std::string token;                   // empty: from the session
  std::string timeout = "15s";         // longer than a node takes to answer 503
  Format format = Format::kTable;
  bool yes = false;  // don't ask for confirmation
  // For commands in messages: the program and the flags above as the user typed them, each followed by a
  // space.
  std::string program = "patronusctl";
  std::string flags;

  // `timeout`, or the default if that is no duration.
  [[nodiscard]] Duration request_timeout() const;
};

class Cluster {
 public:
  explicit Cluster(const Connection& connection);

  // Fails if the connection's settings are wrong.
  const Result<>& usable() const { return usable_; }

  // Sends the request to an endpoint that has a leader, if there is one. Tries another one if that one can't
  // be reached, or answers 503 and did nothing. Renews an expired access token first.
  [[nodiscard]] HttpReply ask(const Question& question);
  // The cluster's status from the endpoint that knows most. Asks all at once. If none has a leader, it also
  // asks the nodes that they name. Without a valid access token it shows the session or the cluster secret;
  // without those this is the public status.
  [[nodiscard]] HttpReply ask_status();
  // A GET that helps in an outage, with the credentials that ask_status() finds.
  [[nodiscard]] HttpReply ask_diagnostic(const Question& question);
  // Adds these credentials to a request, after ask_status().
  [[nodiscard]] Question diagnostic(Question question) const;
  void use_cluster_secret(std::string secret, std::string file) {
    cluster_secret_ = std::move(secret);
    secret_file_ = std::move(file);
  }
  // Empty unless the user has named one.
  const std::string& secret_file() const { return secret_file_; }
  // The URL of a node's address, with the scheme of the endpoints.
  [[nodiscard]] std::string endpoint_at(const std::string& address) const;
  // Asks exactly one node, by its address; a drain, for example, is only for that node.
  [[nodiscard]] HttpReply ask_node(const std::string& address, const Question& question);

  // Sends a request about one node through any other. If that fails, it asks the node at its address.
  [[nodiscard]] HttpReply ask_about(const std::string& node, const std::string& address, Question question);

  // All requests end by this time, as if no node had answered. Another thread may call it.
  void end_by(std::chrono::steady_clock::time_point time) { http_->end_by(time); }

  const std::vector<std::string>& endpoints() const { return endpoints_; }
  // Those, and after ask_status() the members that it has tried because they gave no leader.
  const std::vector<std::string>& tried_endpoints() const {
    return outlook_ ? outlook_->endpoints : endpoints_;
  }
  // After a login: remembers the members, so that later commands work while these endpoints are down.
  void learn_members(const std::string& token);
  const std::string& ca() const { return ca_; }
  // The access token in requests; may be empty.
  const std::string& token() const { return token_; }
  const std::optional<StoredSession>& session() const { return session_; }
  Format format() const { return format_; }
  // Don't ask for confirmation.
  bool yes() const { return yes_; }
  // The user's login was refused, so the last ask_status() returned the public status.
  bool is_refused() const { return is_refused_; }

 private:
  // True if the session belongs to these endpoints: it was started at them, or they are verified by the same
  // authority. Its tokens are never sent elsewhere.
  bool is_of(const StoredSession& session) const;
  Question with_identity(Question question) const;
  HttpReply ask_at(const std::string& endpoint, const Question& question);
  HttpReply ask_in_turn(const Question& question);
  // Calls `ask`, and renews the session before or after it if necessary.
  HttpReply ask_as_user(const Question& question, const std::function<HttpReply()>& ask);
  bool is_expired() const;
  // Returns nullopt, or the response that refused the renewal.
  std::optional<HttpReply> renew_session();

  // The cluster as seen from here.
  struct Outlook {
    HttpReply status;
    std::vector<std::string> endpoints;  // those that know most first
    bool has_leader = false;
  };
  Outlook look_around();
  // The members that may stand in for the endpoints, as they were last seen.
  std::vector<std::string> fallback_members() const;
  void remember_members_in(const HttpReply& status) const;
  std::vector<HttpReply> ask_for_status(const std::vector<std::string>& endpoints);

  Result<> usable_;
  std::vector<std::string> endpoints_;
  bool has_typed_endpoints_;
  std::string ca_;
  std::string token_;
  bool token_is_given_ = false;
  Format format_;
  bool yes_ = false;
  bool is_refused_ = false;
  std::string cluster_secret_;  // may be empty
  std::string secret_file_;
  std::string proof_;  // the Authorization of diagnostic requests, if it isn't the access token
  std::optional<StoredSession> session_;
  std::optional<HttpClient> http_;
  std::optional<Outlook> outlook_;
};

// Checks an endpoint and completes it: "host:port" means HTTPS. Plain HTTP is
// allowed only on loopback, since others could read the token.
Result<> complete_endpoint(std::string& endpoint);
// The refresh token in the response's cookie; may be empty.
[[nodiscard]] std::string refresh_cookie_of(const HttpReply& reply);
// The body as a JSON object; an empty object if it isn't one.
[[nodiscard]] picojson::value json_of(const HttpReply& reply);
using json::array_of;
using json::text_of;
// Prints the meaning of an error response and a remedy to standard error. Returns the exit code.
[[nodiscard]] int explain(const HttpReply& reply);
}  // namespace patronus::ctl
