#include "io/programs/patronusctl/client/cluster.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <set>
#include <system_error>

#include "io/base/json/json.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/base/values/address.h"
#include "io/base/values/duration.h"
#include "io/base/values/url.h"
#include "io/contract/accounts/sessions.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/limits.h"
#include "io/programs/patronusctl/certificates/revoked_nodes.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/development_node.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kDefaultEndpoint = "https://127.0.0.1:8443";
constexpr int64_t kRefreshEarlySeconds = 10;
constexpr const char* kNodeAuthorities = "/etc/patronus/tls/ca.crt";  // patronusctl setup writes this file

// The node lacks a route, a parameter or a field of the request.
bool is_unknown_to_node(const contract::Problem& problem) {
  const std::string& code = problem.code;
  return code == "no_such_path" || code == "unknown_parameter" || code == "unexpected_body" ||
         std::ranges::count(problem.errors, "is not a known field", &contract::WrongField::reason) > 0;
}

}  // namespace

Result<> complete_endpoint(std::string& endpoint) {
  while (endpoint.ends_with('/')) endpoint.pop_back();
  if (endpoint.starts_with(':')) endpoint = "127.0.0.1" + endpoint;
  if (Url(endpoint).scheme.empty()) endpoint = "https://" + endpoint;
  const Url url(endpoint);
  const bool plain = url.scheme == "http";
  const std::optional<Address> address = url.bare_address(443);
  if (!address || (!plain && url.scheme != "https"))
    return Error::invalid("invalid --endpoint '" + endpoint + "': expected https://host:port");
  if (plain && !address->is_loopback())
    return Error::invalid("--endpoint '" + endpoint + "' would send the token unencrypted; use https://");
  return {};
}

std::string refresh_cookie_of(const HttpReply& reply) {
  constexpr std::string_view kName = "patronus_refresh=";
  for (const auto& [name, value] : reply.headers) {
    if (name != "set-cookie" || !value.starts_with(kName)) continue;
    const std::string rest = value.substr(kName.size());
    return rest.substr(0, rest.find(';'));
  }
  return {};
}

Duration Connection::request_timeout() const {
  return parse_duration(timeout).value_or(limits::kRequestTimeoutDefault);
}

Cluster::Cluster(const Connection& connection)
    : endpoints_(connection.endpoints),
      has_typed_endpoints_(!connection.endpoints.empty()),
      ca_(connection.ca),
      token_(connection.token),
      token_is_given_(!connection.token.empty()),
      format_(connection.format),
      yes_(connection.yes),
      session_(load_session()) {
  // An authority without an endpoint means a node with TLS.
  const auto development =
      endpoints_.empty() && !ca_.empty() ? std::nullopt : find_development_node(endpoints_, session_);
  if (development) {
    endpoints_ = {development->endpoint};
    if (session_ && !is_session_of(*development, *session_)) session_.reset();
    if (token_.empty() && !session_) token_ = development->token;
  }
  if (endpoints_.empty() && session_) endpoints_ = session_->endpoints;
  if (endpoints_.empty()) endpoints_.emplace_back(kDefaultEndpoint);
  for (std::string& endpoint : endpoints_) {
    if (usable_.ok()) usable_ = complete_endpoint(endpoint);
  }
  if (ca_.empty() && session_) ca_ = session_->ca;
  // On a node's machine no option is necessary.
  if (ca_.empty() && is_there(kNodeAuthorities)) ca_ = kNodeAuthorities;
  // Make the path absolute, since the session stores it and may be used in other directories.
  std::error_code ignored;
  if (!ca_.empty()) ca_ = std::filesystem::absolute(ca_, ignored).string();
  if (session_ && !is_of(*session_)) session_.reset();
  // CLI11 takes an empty variable for one that isn't set.
  if (const char* set = std::getenv("PATRONUS_TOKEN");
      set != nullptr && token_.empty() && session_ && usable_.ok())
    usable_ = Error::invalid("PATRONUS_TOKEN is empty; set it to a token, or unset it to act as " +
                             session_->email);
  if (token_.empty() && session_) token_ = session_->access_token;
  const std::optional<Duration> timeout = parse_duration(connection.timeout);
  const bool in_range =
      timeout && *timeout >= std::chrono::milliseconds(1) && *timeout <= limits::kCtlTimeoutMax;
  if (!in_range && usable_.ok())
    usable_ = Error::invalid("invalid --timeout '" + connection.timeout +
                             "': expected a duration from 1ms to 10m, such as 10s");
  auto revoked = read_revoked_nodes(connection.crl, ca_);
  if (!revoked.ok()) {
    if (usable_.ok()) usable_ = revoked.error();
    revoked = RevokedNodes();
  }
  http_.emplace(ca_, in_range ? *timeout : limits::kRequestTimeoutDefault, std::move(*revoked));
}

bool Cluster::is_of(const StoredSession& session) const {
  const auto& known = session.endpoints;
  const bool all_known = std::all_of(endpoints_.begin(), endpoints_.end(), [&](const std::string& one) {
    return std::find(known.begin(), known.end(), one) != known.end();
  });
  const bool all_proven = !ca_.empty() && ca_ == session.ca &&
                          std::all_of(endpoints_.begin(), endpoints_.end(),
                                      [](const std::string& one) { return one.starts_with("https://"); });
  return all_known || all_proven;
}

Question Cluster::with_identity(Question question) const {
  question.headers.emplace_back("User-Agent: patronusctl");
  if (question.with_token && !token_.empty()) question.headers.push_back("Authorization: Bearer " + token_);
  return question;
}

HttpReply Cluster::ask_at(const std::string& endpoint, const Question& question) {
  HttpReply reply = http_->ask(endpoint, with_identity(question));
  if (reply.status == 0) reply.error = failure_at(endpoint, reply);
  return reply;
}

HttpReply Cluster::ask_in_turn(const Question& question) {
  if (!outlook_ && endpoints_.size() > 1) outlook_ = look_around();
  const bool repeats = question.method == "GET" || question.is_safe_to_repeat;
  std::vector<std::string> endpoints = outlook_ ? outlook_->endpoints : endpoints_;
  std::set<std::string> asked;
  std::string errors;
  HttpReply last;
  for (auto endpoint = endpoints.begin(); endpoint != endpoints.end();) {
    if (!asked.insert(*endpoint).second) {
      ++endpoint;
      continue;
    }
    HttpReply reply = ask_at(*endpoint++, question);
    if (reply.was_streamed) {
      // Only the caller knows where the stream must go on. This node may hang, so look around again.
      outlook_.reset();
      return reply;
    }
    if (reply.status == 0) {
      errors += (errors.empty() ? "" : "; ") + reply.error;
      const bool may_have_been_done = reply.was_sent && !repeats;
      if (last.status == 0) last = std::move(reply);
      last.error = errors;
      if (may_have_been_done) {
        last.error += "; the request may have been applied, so it was not retried on another endpoint";
        return last;
      }
      if (endpoint == endpoints.end() && !outlook_ && !fallback_members().empty()) {
        outlook_ = look_around();
        endpoints = outlook_->endpoints;
        endpoint = endpoints.begin();
      }
      continue;
    }
    // A proxy's 503 lacks these fields, and a missing one must not count as false.
    const picojson::value problem = json_of(reply);
    const bool elsewhere = reply.status == 503 && problem.contains("retryable") &&
                           (repeats || text_of(problem, "maybe_applied") == "false");
    if (!elsewhere) return reply;
    last = std::move(reply);
    // The node has already waited for a leader. So try another one only if that has a leader.
    outlook_ = look_around();
    if (!outlook_->has_leader) return last;
    endpoints = outlook_->endpoints;
    endpoint = endpoints.begin();
  }
  return last;
}

HttpReply Cluster::ask_as_user(const Question& question, const std::function<HttpReply()>& ask) {
  // Without a leader no session can be renewed. Then report that, and not the expired token.
  const auto is_unavailable = [](const std::optional<HttpReply>& reply) {
    return reply && (reply->status == 0 || reply->status >= 500);
  };
  const bool renews = question.with_token && !token_is_given_ && session_;
  if (renews && is_expired()) {
    if (std::optional<HttpReply> failed = renew_session(); is_unavailable(failed)) return std::move(*failed);
  }
  HttpReply reply = ask();
  if (!renews || reply.status != 401) return reply;
  std::optional<HttpReply> failed = renew_session();
  if (is_unavailable(failed)) return std::move(*failed);
  return failed ? std::move(reply) : ask();
}

HttpReply Cluster::ask(const Question& question) {
  return ask_as_user(question, [&] { return ask_in_turn(question); });
}

std::string Cluster::endpoint_at(const std::string& address) const {
  return Url(endpoints_.front()).scheme + "://" + address;
}

HttpReply Cluster::ask_node(const std::string& address, const Question& question) {
  std::string endpoint = endpoint_at(address);
  if (const auto fault = complete_endpoint(endpoint).failure()) return {.error = fault->message};
  return ask_as_user(question, [&] { return ask_at(endpoint, question); });
}

HttpReply Cluster::ask_about(const std::string& node, const std::string& address, Question question) {
  const std::string path = question.path;
  question.path += (path.find('?') == std::string::npos ? "?node=" : "&node=") + percent_encoded(node);
  HttpReply reply = ask(question);
  // The nodes may be cut off from each other.
  if (reply.status != 502 && reply.status != 503) return reply;
  const bool repeats = question.method == "GET" || question.is_safe_to_repeat;
  if (!repeats && problem_of(reply).maybe_applied) return reply;
  question.path = path;
  HttpReply direct = ask_node(address, question);
  return direct.status == 0 ? reply : direct;
}

bool Cluster::is_expired() const {
  return !token_is_given_ && session_ && session_->expires_at - kRefreshEarlySeconds < std::time(nullptr);
}

std::optional<HttpReply> Cluster::renew_session() {
  // Another patronusctl may have renewed the session since. An old refresh token counts as stolen, and would
  // end it.
  std::optional<StoredSession> stored = load_session();
  if (stored && stored->session_id == session_->session_id && stored->expires_at > session_->expires_at) {
    session_ = std::move(stored);
    token_ = session_->access_token;
    if (!is_expired()) return std::nullopt;
  }
  // The same cookie always gives the same new one.
  auto request = to(contract::kRefresh).without_token().repeatable();
  request.headers = {"Cookie: patronus_refresh=" + session_->refresh_token};
  Answer<contract::Tokens> reply(ask_in_turn(request));
  const std::string cookie = refresh_cookie_of(reply);
  if (reply->access_token.empty() || cookie.empty()) return reply;
  session_->access_token = reply->access_token;
  session_->refresh_token = cookie;
  session_->expires_at = std::time(nullptr) + reply->expires_in;
  token_ = session_->access_token;
  if (const auto fault = store_session(*session_).failure()) print_warning(fault->message);
  return std::nullopt;
}

picojson::value json_of(const HttpReply& reply) {
  std::variant<picojson::value, json::Error> parsed =
      json::parse(reply.body, {.bytes_max = limits::kCtlAnswerBytesMax});
  auto* value = std::get_if<picojson::value>(&parsed);
  if (value != nullptr && value->is<picojson::object>()) return std::move(*value);
  return picojson::value(picojson::object());
}

int explain(const HttpReply& reply) {
  if (reply.status == 0) {
    print_error(reply.error);
    return kError;
  }
  const contract::Problem problem = problem_of(reply);
  const std::string& code = problem.code;
  std::string line = problem.detail.empty() ? reply.error : problem.detail;
  if (line.empty()) line = "the node responded with HTTP status " + std::to_string(reply.status);
  if (reply.status == 401) line += "; to log in, run patronusctl login --email ADDRESS";
  // The node's text names an HTTP header, which a user of patronusctl doesn't write.
  if (reply.status == 401 && problem.detail.starts_with("authentication required: "))
    line = "login required; run patronusctl login --email ADDRESS, or pass a token with --token";
  // The user hasn't seen the request's body, so name only the wrong fields.
  if (!problem.errors.empty()) line.clear();
  for (const auto& [field, reason] : problem.errors)
    line += (line.empty() ? "" : "; ") + field + " " + reason;
  if (is_unknown_to_node(problem)) line += kOldNodeHint;
  print_error(line);
  const bool no_quorum = code == "no_leader" || code == "no_quorum" || code == "cannot_vouch" ||
                         code == "commit_unknown" || code == "not_taken_over";
  if (no_quorum) return kNoQuorum;
  if (reply.status == 401 || reply.status == 403) return kNotAllowed;
  if (reply.status == 409 || reply.status == 412) return kConflict;
  return kError;
}

}  // namespace patronus::ctl
