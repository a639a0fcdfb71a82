#include "io/client/connections.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "io/base/json/members.h"
#include "io/base/text.h"
#include "io/contract/cluster/cluster_status.h"

namespace patronus {
namespace {

constexpr size_t kIdleRoutersMax = 64;
constexpr std::chrono::milliseconds kFirstRetryPause{20};
constexpr std::chrono::milliseconds kRetryPauseMax{500};

// True if the failure may be temporary, so that a retry can help. False for a wrong certificate or endpoint,
// for example.
bool is_transient(const client::HttpReply& reply) {
  using enum curl::Failure;
  if (reply.status == 0)
    return reply.failure == kUnreachable || reply.failure == kBroken || reply.failure == kTimedOut ||
           reply.failure == kGivenUp;
  return reply.status == 429 || (reply.status >= 502 && reply.status <= 504);
}

}  // namespace

bool client::is_plain_token(std::string_view token) {
  return !token.empty() && std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
}

class Client::Connections::TokenRouter final : public client::Router {
 public:
  TokenRouter(Connections& shared, Duration timeout) : Router(shared.options_.endpoints), shared_(shared) {
    http_.emplace(client::HttpClient::Settings{shared.options_.ca_file,
                                               timeout,
                                               {"; set Options::ca_file to the cluster's ca.crt", "",
                                                "; the node may run an older release than this library"}});
  }

  client::HttpReply ask(const client::Question& request) override {
    // Probe even a single endpoint, to learn the other members while that endpoint still works.
    if (!outlook_) {
      outlook_ = look_around();
      if (outlook_->status.status == 200) learn_members(outlook_->endpoints.front());
    }
    client::HttpReply reply = ask_in_turn(request);
    if (is_transient(reply) && reply.status != 429) outlook_.reset();
    return reply;
  }
  [[nodiscard]] uint64_t doubtful() const { return doubtful_; }

 private:
  client::Question with_identity(client::Question request) const override {
    request.headers.emplace_back("User-Agent: libpatronus");
    if (request.with_token) request.headers.push_back("Authorization: Bearer " + shared_.options_.token);
    return request;
  }
  client::Question status_request() const override {
    return client::to(contract::kGetStatus).without_token();
  }
  // Uses etcd's API, which lists the members for everybody. The cluster status lists them only for viewers.
  void learn_members(const std::string& endpoint) {
    client::Question request = client::question_to(http::Method::kPost, "/v3/cluster/member/list", {});
    request.body = "{}";
    request.with_token = false;
    request.is_safe_to_repeat = true;
    const picojson::value listed = client::json_of(http_->ask(endpoint, with_identity(request)));
    std::vector<std::string> members;
    for (const picojson::value& member : json::array_of(listed, "members")) {
      for (const picojson::value& url : json::array_of(member, "clientURLs")) {
        std::string other = url.to_str();  // left out if it would expose the token
        if (client::complete_endpoint(other).ok()) members.push_back(std::move(other));
      }
    }
    if (!members.empty()) found_members(members);
  }
  std::vector<std::string> fallback_members() const override {
    const std::scoped_lock guard(shared_.mutex_);
    return shared_.members_;
  }
  void found_members(const std::vector<std::string>& members) override {
    const std::scoped_lock guard(shared_.mutex_);
    shared_.members_ = members;
  }

  Connections& shared_;
};

Client::Connections::Connections(Options options) : options_(std::move(options)) {
  const auto require = [](bool holds, const std::string& otherwise) {
    if (!holds) throw Error("invalid_argument", otherwise);
  };
  require(!options_.endpoints.empty(), "Options::endpoints is empty");
  for (std::string& endpoint : options_.endpoints) {
    endpoint = std::string(trimmed(endpoint));
    const Result<> completed = client::complete_endpoint(endpoint, "endpoint");
    require(completed.ok(), completed.message());
  }
  options_.token = std::string(trimmed(options_.token));
  require(client::is_plain_token(options_.token),
          "Options::token is not an API token; patronusctl app add prints one");
  require(!options_.name_space.empty(), "Options::name_space is empty; it is usually the application's name");
}

Client::Connections::~Connections() = default;

std::unique_ptr<client::Router> Client::Connections::new_router(Duration timeout) {
  return std::make_unique<TokenRouter>(*this, timeout);
}

Client::Connections::Response Client::Connections::ask(client::Question request, Deadline deadline) {
  std::unique_ptr<TokenRouter> router;
  if (const std::scoped_lock guard(mutex_); !idle_.empty()) {
    router = std::move(idle_.back());
    idle_.pop_back();
  }
  if (!router) router = std::make_unique<TokenRouter>(*this, client::kFirstAttemptTimeout);
  router->end_by(deadline);
  const uint64_t doubtful = router->doubtful();
  client::HttpReply reply = router->ask(request);
  for (auto pause = kFirstRetryPause;
       is_transient(reply) && std::chrono::steady_clock::now() + pause < deadline;
       pause = std::min(2 * pause, kRetryPauseMax)) {
    std::this_thread::sleep_for(pause);
    if (reply.failure == curl::Failure::kTimedOut)
      request.patience = 2 * std::max<Duration>(request.patience, client::kFirstAttemptTimeout);
    reply = router->ask(request);
  }
  Response response{std::move(reply), request.method != "GET" && router->doubtful() != doubtful};
  if (const std::scoped_lock guard(mutex_); idle_.size() < kIdleRoutersMax)
    idle_.push_back(std::move(router));
  return response;
}

client::HttpReply Client::Connections::call(const client::Question& request, Deadline deadline,
                                            std::string_view expected) {
  auto [reply, maybe_applied] = ask(request, deadline);
  if (client::is_success(reply) || (!expected.empty() && client::problem_of(reply).code == expected))
    return std::move(reply);
  throw error_of(reply, maybe_applied);
}

Client::Error Client::Connections::error_of(const client::HttpReply& reply, bool maybe_applied) {
  const contract::Problem problem = client::problem_of(reply);
  const std::string message = !problem.detail.empty() ? problem.detail
                              : !reply.error.empty()
                                  ? reply.error
                                  : "the response has HTTP status " + std::to_string(reply.status);
  const bool is_outage = reply.status == 0 || (reply.status >= 502 && reply.status <= 504);
  return {is_outage || problem.code.empty() ? "unavailable" : problem.code, message, maybe_applied};
}

}  // namespace patronus
