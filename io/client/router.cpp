#include "io/client/router.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <set>

#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/limits.h"
#include "io/base/values/url.h"
#include "io/contract/cluster/cluster_status.h"

namespace patronus::client {
namespace {

// Scores for ranking the status responses of endpoints; status_score() adds them up. A leader counts most:
// during a network partition, the nodes that have a leader are the ones to use.
constexpr int kHasLeader = 8;
constexpr int kIsComplete = 4;
constexpr int kHasCluster = 2;
constexpr int kResponds = 1;

contract::ClusterStatus status_in(const HttpReply& reply) {
  return contract::from_json<contract::ClusterStatus>(reply.body);
}

int status_score(const HttpReply& reply) {
  if (reply.status != 200) return 0;
  const auto status = status_in(reply);
  return kResponds + (status.healthy ? kHasLeader : 0) + (status.is_complete() ? kIsComplete : 0) +
         (!status.cluster_id.empty() ? kHasCluster : 0);
}

// The URLs of the members in a status response. Omits replicas and invalid URLs, such as plain HTTP to
// another host.
std::vector<std::string> member_endpoints(const Router& router, const HttpReply& status) {
  std::vector<std::string> endpoints;
  for (const contract::NodeView& node : status_in(status).nodes) {
    std::string endpoint = router.endpoint_at(node.address);
    if (!node.is_replica() && complete_endpoint(endpoint).ok()) endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

}  // namespace

Result<> complete_endpoint(std::string& endpoint, std::string_view option) {
  while (endpoint.ends_with('/')) endpoint.pop_back();
  if (endpoint.starts_with(':')) endpoint = "127.0.0.1" + endpoint;
  if (Url(endpoint).scheme.empty()) endpoint = "https://" + endpoint;
  const Url url(endpoint);
  const bool plain = url.scheme == "http";
  const std::optional<Address> address = url.bare_address(443);
  if (!address || (!plain && url.scheme != "https"))
    return Error::invalid("invalid " + std::string(option) + " '" + endpoint +
                          "': expected https://host:port");
  if (plain && !address->is_loopback())
    return Error::invalid(std::string(option) + " '" + endpoint +
                          "' would send the token unencrypted; use https://");
  return {};
}

HttpReply Router::ask_at(const std::string& endpoint, const Question& request) {
  HttpReply reply = http_->ask(endpoint, with_identity(request));
  if (reply.status == 0 ? reply.was_sent : reply.status >= 500) ++doubtful_;
  if (reply.status == 0) reply.error = failure_at(endpoint, reply);
  return reply;
}

HttpReply Router::ask_in_turn(const Question& request) {
  if (!outlook_ && endpoints_.size() > 1) outlook_ = look_around();
  const bool repeats = request.method == "GET" || request.is_safe_to_repeat;
  std::vector<std::string> endpoints = outlook_ ? outlook_->endpoints : endpoints_;
  std::set<std::string> tried;
  std::string errors;
  HttpReply last;
  for (auto endpoint = endpoints.begin(); endpoint != endpoints.end();) {
    if (!tried.insert(*endpoint).second) {
      ++endpoint;
      continue;
    }
    HttpReply reply = ask_at(*endpoint++, request);
    if (reply.was_streamed) {
      // Don't retry: only the caller knows where to resume the stream. This node may hang, so rank the
      // endpoints again.
      outlook_.reset();
      return reply;
    }
    if (reply.status == 0) {
      // Move this endpoint to the end, so that later requests try it last.
      if (outlook_)
        std::ranges::stable_partition(outlook_->endpoints,
                                      [&](const std::string& other) { return other != endpoint[-1]; });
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
    if (reply.status != 503) return reply;
    // A proxy's 503 lacks these fields, and a missing one must not count as false.
    const picojson::value problem = json_of(reply);
    if (!problem.contains("retryable") || (!repeats && json::text_of(problem, "maybe_applied") != "false"))
      return reply;
    last = std::move(reply);
    // The node has already waited for a leader. So try another node only if that node has a leader.
    outlook_ = look_around();
    if (!outlook_->has_leader) return last;
    endpoints = outlook_->endpoints;
    endpoint = endpoints.begin();
  }
  return last;
}

std::string Router::endpoint_at(const std::string& address) const {
  return Url(endpoints_.front()).scheme + "://" + address;
}

picojson::value json_of(const HttpReply& reply) {
  auto parsed = json::parse(reply.body, {.bytes_max = limits::kCtlAnswerBytesMax});
  if (parsed.ok() && parsed->is<picojson::object>()) return *std::move(parsed);
  return picojson::value(picojson::object());
}

// Requests the status with the user's token, and again without it from endpoints that refuse or can't check
// it.
std::vector<HttpReply> Router::ask_for_status(const std::vector<std::string>& endpoints) {
  Question request = status_request();
  const bool has_credentials = !request.headers.empty();
  const int enough = kResponds + kHasLeader + (has_credentials ? kIsComplete : 0);
  const auto ask = [&](const std::vector<std::string>& some) {
    return http_->ask_all(some, with_identity(request),
                          [&](const HttpReply& reply) { return status_score(reply) >= enough; });
  };
  std::vector<HttpReply> replies = ask(endpoints);
  if (!has_credentials) return replies;
  std::vector<size_t> refused;
  std::vector<std::string> again;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (replies[i].status == 0 || replies[i].status == 200) continue;
    is_refused_ = is_refused_ || replies[i].status == 401;
    refused.push_back(i);
    again.push_back(endpoints[i]);
  }
  request.headers.clear();
  std::vector<HttpReply> public_replies = ask(again);
  for (size_t i = 0; i < refused.size(); ++i) replies[refused[i]] = std::move(public_replies[i]);
  return replies;
}

void Router::note_members(const HttpReply& status) {
  if (status_score(status) >= kHasLeader + kIsComplete) found_members(member_endpoints(*this, status));
}

Router::Outlook Router::look_around() {
  std::vector<std::string> endpoints = endpoints_;
  std::vector<HttpReply> replies = ask_for_status(endpoints);
  const auto has_leader = [](const HttpReply& reply) { return status_score(reply) >= kHasLeader; };
  if (std::none_of(replies.begin(), replies.end(), has_leader)) {
    // The endpoints may be down or cut off from the others, so ask the other members too.
    std::vector<std::string> more;
    for (const HttpReply& reply : replies)
      std::ranges::copy(member_endpoints(*this, reply), std::back_inserter(more));
    if (more.empty()) more = fallback_members();
    std::set<std::string> named(endpoints.begin(), endpoints.end());
    std::erase_if(more, [&](const std::string& endpoint) { return !named.insert(endpoint).second; });
    std::vector<HttpReply> others = ask_for_status(more);
    std::move(others.begin(), others.end(), std::back_inserter(replies));
    endpoints.insert(endpoints.end(), more.begin(), more.end());
  }
  std::vector<size_t> order(endpoints.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::vector<int> scores(replies.size());
  std::ranges::transform(replies, scores.begin(), status_score);
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) { return scores[a] > scores[b]; });
  Outlook outlook;
  for (const size_t i : order) outlook.endpoints.push_back(endpoints[i]);
  outlook.has_leader = scores[order.front()] >= kHasLeader;
  outlook.status = replies[order.front()];
  note_members(outlook.status);
  if (outlook.status.status == 0) {
    outlook.status.error.clear();
    for (const size_t i : order) {
      outlook.status.error +=
          (outlook.status.error.empty() ? "" : "; ") + failure_at(endpoints[i], replies[i]);
    }
  }
  return outlook;
}

}  // namespace patronus::client
