#include "io/programs/sdwan/site/cluster_link.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "io/base/random_word.h"
#include "io/base/socket_address.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/certificates/revoked_nodes.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/sdwan/site/events.h"

namespace patronus::ctl::agent {
namespace {

using LinkClock = std::chrono::steady_clock;

// The kernel closes a connection that is silent for four seconds. The cluster needs seven seconds to notice a
// failed uplink, so the agent has reconnected when the new path is selected.
constexpr int kKeepAliveIdleSeconds = 2;
constexpr int kSilenceMaxMs = 4'000;
constexpr Duration kConnectTimeoutMin = std::chrono::seconds(1);
constexpr Duration kConnectTimeoutMax = std::chrono::seconds(8);
constexpr Duration kLinkTimeout = std::chrono::seconds(limits::kPlanWaitSecondsMax + 4);
constexpr Duration kTransferTimeout = std::chrono::seconds(60);
constexpr Duration kRoundPauseStep = std::chrono::milliseconds(200);
constexpr Duration kRoundPauseMax = std::chrono::seconds(4);
// A refusal counts only after this time, because a lagging node may not know a new agent yet.
constexpr Duration kRefusedAfter = std::chrono::seconds(3);
// The pause after a refusal is long, because a cluster that was restored from an old backup may refuse
// thousands of agents.
constexpr Duration kRefusedPause = std::chrono::seconds(60);
// The pause between attempts to move to an unmetered uplink, which may reach the peers but not the cluster.
constexpr Duration kLeaveMeteredPause = std::chrono::minutes(2);

bool set_socket_number(int socket, int level, int option, int value) {
  return setsockopt(socket, level, option, &value, sizeof(value)) == 0;
}

bool set_up_link_socket(int socket, const Way& way) {
  return set_socket_number(socket, SOL_SOCKET, SO_KEEPALIVE, 1) &&
         set_socket_number(socket, IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleSeconds) &&
         set_socket_number(socket, IPPROTO_TCP, TCP_KEEPINTVL, 1) &&
         set_socket_number(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, kSilenceMaxMs) && bind_to_way(socket, way);
}

}  // namespace

// Binding the source address makes the operator's source-based routing rules apply. The address is skipped if
// its family differs from the socket's.
bool bind_to_way(int socket, const Way& way) {
  if (way.device.empty()) return true;
  if (setsockopt(socket, SOL_SOCKET, SO_BINDTODEVICE, way.device.data(),
                 static_cast<socklen_t>(way.device.size())) != 0)
    return false;
  sockaddr_storage own{};
  socklen_t size = sizeof(own);
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&own), &size) != 0) return false;
  const std::optional<Network> ip = Network::parse_address(way.ip);
  const sockaddr_storage from = socket_address(ip.value_or(Network{}), 0);
  return !ip || from.ss_family != own.ss_family ||
         ::bind(socket, reinterpret_cast<const sockaddr*>(&from), size) == 0;
}

std::unique_ptr<HttpClient> client_of_cluster(const std::string& authorities_file, Duration timeout) {
  if (!is_there(authorities_file)) return std::make_unique<HttpClient>("", timeout);
  const auto revoked = read_revoked_nodes("", authorities_file);
  return std::make_unique<HttpClient>(authorities_file, timeout, revoked.ok() ? *revoked : nullptr);
}

std::string failure_at(const std::string& endpoint, const HttpReply& reply) {
  if (reply.status == 0) return endpoint + " is unreachable: " + reply.error;
  const std::string detail = problem_of(reply).detail;
  return endpoint + (detail.empty() ? " returned status " + std::to_string(reply.status) : ": " + detail);
}

ClusterLink::ClusterLink(Enrolment self, std::string authorities_file, std::function<void()> notify)
    : self_(std::move(self)),
      authorities_file_(std::move(authorities_file)),
      notify_(std::move(notify)),
      chooser_(self_.endpoints.size(), random_word()),
      connect_timeout_(kConnectTimeoutMin),
      polls_([this] { run_polls(); }),
      reports_([this] { run_reports(); }) {}

ClusterLink::~ClusterLink() {
  {
    const std::scoped_lock guard(mutex_);
    is_ending_ = true;
    for (HttpClient* client : asking_) client->end_by(LinkClock::now());
  }
  changed_.notify_all();
  polls_.join();
  reports_.join();
}

void ClusterLink::set_reach(Reach reach) {
  const std::scoped_lock guard(mutex_);
  if (reach.unmetered.empty()) leave_at_ = {};
  reach_ = std::move(reach);
}

void ClusterLink::poll(contract::PlanRequest request) {
  const std::scoped_lock guard(mutex_);
  request_ = std::move(request);
  changed_.notify_all();
}

ClusterLink::Received ClusterLink::take_received() {
  const std::scoped_lock guard(mutex_);
  return std::exchange(received_, {});
}

bool ClusterLink::can_report() {
  const std::scoped_lock guard(mutex_);
  return working_ && !report_;
}

void ClusterLink::report(contract::RouteReport report) {
  const std::scoped_lock guard(mutex_);
  report_ = std::move(report);
  changed_.notify_all();
}

void ClusterLink::run_polls() {
  while (true) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_ending_ || request_; });
    if (is_ending_) return;
    contract::PlanRequest request = *std::exchange(request_, std::nullopt);
    lock.unlock();
    std::optional<contract::PlanChanges> changes = poll_until_answered(std::move(request));
    if (!changes) return;
    const Duration wait = std::min<Duration>(std::chrono::milliseconds(changes->pause_ms), kTransferTimeout);
    is_in_transfer_ = changes->more;
    lock.lock();
    received_.changes = std::move(changes);
    lock.unlock();
    notify_();
    if (!pause(wait)) return;
  }
}

std::optional<contract::PlanChanges> ClusterLink::poll_until_answered(contract::PlanRequest request) {
  while (true) {
    Target target{chooser_.current(), "", connect_timeout_};
    {
      const std::scoped_lock guard(mutex_);
      if (is_ending_) return std::nullopt;
      leave_metered_way();
      target.attempt = chooser_.current();
      // Every other round lets libcurl try all addresses of the name.
      if (failed_rounds_ % 2 == 0) target.ip = reach_.ips[self_.endpoints[target.attempt.endpoint]];
      if (working_) target = *working_;
    }
    // The first request of a connection doesn't wait, and so shows at once that the way works.
    const bool is_new = !client_;
    if (is_new) client_ = client_of_cluster(authorities_file_, kLinkTimeout);
    request.wait_seconds = is_new ? 0 : static_cast<uint32_t>(limits::kPlanWaitSecondsMax);
    Question http_request = to(contract::kPollPlan).with(request);
    if (is_in_transfer_) http_request.patience = kTransferTimeout;
    const LinkClock::time_point began = LinkClock::now();
    Answer<contract::PlanChanges> answer(ask(*client_, target, std::move(http_request)));
    if (answer.status == 200 && !answer->site_digest.empty()) {
      if (is_new) note_success(target, LinkClock::now() - began);
      return std::move(answer.result);
    }
    if (!note_failure(target, answer)) return std::nullopt;
  }
}

std::string ClusterLink::text_of(const Attempt& attempt) const {
  return self_.endpoints[attempt.endpoint] + (attempt.way.device.empty() ? "" : " via " + attempt.way.device);
}

std::string ClusterLink::way_text() {
  const std::scoped_lock guard(mutex_);
  return working_ ? text_of(working_->attempt) : "";
}

// Moves the connection to an unmetered uplink if one works. The long poll and its keep-alives use hundreds of
// megabytes a month.
void ClusterLink::leave_metered_way() {
  if (!working_ || reach_.unmetered.empty()) return;
  const bool is_unmetered = std::ranges::contains(reach_.unmetered, working_->attempt.way);
  if (is_unmetered) leave_at_ = {};
  if (is_unmetered || LinkClock::now() < leave_at_) return;
  leave_at_ = LinkClock::now() + kLeaveMeteredPause;
  chooser_.take(reach_.unmetered.front());
  working_.reset();
  client_.reset();
}

void ClusterLink::note_success(const Target& target, Duration took) {
  log_line("connected to the cluster at " + text_of(target.attempt));
  chooser_.succeeded();
  failed_rounds_ = 0;
  refused_since_.reset();
  connect_timeout_ = std::clamp(3 * took, kConnectTimeoutMin, kConnectTimeoutMax);
  const std::scoped_lock guard(mutex_);
  working_ = Target{target.attempt, target.ip, connect_timeout_};
}

bool ClusterLink::note_failure(const Target& target, const HttpReply& reply) {
  client_.reset();
  // The request may have timed out during a large response, so allow more time for the next one.
  is_in_transfer_ = is_in_transfer_ || reply.head_status == 200;
  const contract::Problem problem = problem_of(reply);
  const bool is_refused = reply.status == 401 && !problem.code.empty();
  const bool is_revoked = is_refused && problem.code == "agent_revoked";
  if (is_refused && !refused_since_) {
    refused_since_ = LinkClock::now();
    if (!is_revoked)
      log_line(
          "rejected by the cluster; using the last known plan until the agent rejoins with a new "
          "invitation; " +
          failure_at(self_.endpoints[target.attempt.endpoint], reply));
  }
  const bool stays_refused = is_refused && LinkClock::now() - *refused_since_ >= kRefusedAfter;
  std::unique_lock lock(mutex_);
  if (is_ending_) return false;
  working_.reset();
  if (is_revoked && stays_refused) {
    received_.revoked = problem.detail;
    notify_();
    return false;
  }
  std::vector<Way> lines = reach_.lines;
  lock.unlock();
  const bool was_reached =
      reply.status != 0 || reply.system_error == ECONNREFUSED || reply.system_error == ECONNRESET;
  if (chooser_.failed(was_reached, std::move(lines))) return true;
  if (++failed_rounds_ == 2 && !is_refused)
    log_line("can't reach the cluster, using the last known plan; " +
             failure_at(self_.endpoints[target.attempt.endpoint], reply));
  connect_timeout_ = std::min(2 * connect_timeout_, kConnectTimeoutMax);
  // Add jitter, so that the agents of all sites don't reconnect at once.
  const Duration longest =
      stays_refused ? kRefusedPause
                    : std::min(kRoundPauseStep * static_cast<int64_t>(failed_rounds_), kRoundPauseMax);
  return pause(longest / 2 + Duration(random_word() % static_cast<uint64_t>(longest.count() / 2)));
}

// Reports are rare, so each uses a short-lived connection. A node then keeps only one open connection for
// each agent.
void ClusterLink::run_reports() {
  std::string logged;
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return is_ending_ || report_; });
    if (is_ending_) return;
    if (const std::optional<Target> target = working_) {
      Question request = to(contract::kReportRoutes).with(*report_);
      lock.unlock();
      const HttpReply reply =
          ask(*client_of_cluster(authorities_file_, kLinkTimeout), *target, std::move(request));
      const std::string refusal =
          reply.status / 100 == 4 && reply.status != 401 ? problem_of(reply).detail : "";
      if (std::exchange(logged, refusal) != refusal && !refusal.empty())
        log_line("the cluster rejected a report: " + refusal);
      lock.lock();
    }
    report_.reset();
  }
}

HttpReply ClusterLink::ask(HttpClient& client, const Target& target, Question request) {
  request.headers.push_back("Authorization: " + contract::agent_authorization(self_.site, self_.credential));
  request.is_safe_to_repeat = true;
  request.set_up_socket = [&target](int socket) { return set_up_link_socket(socket, target.attempt.way); };
  request.server_address = target.ip;
  request.connect_timeout = target.connect_timeout;
  std::unique_lock lock(mutex_);
  if (is_ending_) return {};
  asking_.insert(&client);
  lock.unlock();
  HttpReply reply = client.ask(self_.endpoints[target.attempt.endpoint], request);
  lock.lock();
  asking_.erase(&client);
  return reply;
}

bool ClusterLink::pause(Duration time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, time, [this] { return is_ending_; });
}

}  // namespace patronus::ctl::agent
