#include "io/programs/sdwan/site/agent.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/base/time.h"
#include "io/base/process_state.h"
#include "io/base/values/address.h"
#include "io/base/version.h"
#include "io/base/worker.h"
#include "io/contract/codec.h"
#include "io/contract/sdwan/plan_copy.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/sdwan/routing/router.h"
#include "io/programs/sdwan/site/carriers.h"
#include "io/programs/sdwan/site/cluster_link.h"
#include "io/programs/sdwan/site/events.h"
#include "io/programs/sdwan/site/line_checks.h"
#include "io/programs/sdwan/site/lines.h"
#include "io/programs/sdwan/site/machine.h"
#include "io/programs/sdwan/site/pairs.h"
#include "io/programs/sdwan/site/resolver.h"
#include "io/programs/uv/loop.h"
#include "io/programs/uv/trust_files.h"
#include "io/protocols/curl/client.h"
#include "io/protocols/tls/asn1.h"

namespace patronus::ctl::agent {
namespace {

constexpr uint64_t kReviewEveryMs = 1'000;
constexpr uint64_t kReportEveryMs = 200;
// The whole plan is written each time, so the pause between writes grows with its size: about a minute for
// 16,000 pairs.
constexpr Duration kSavePauseForEachPair = std::chrono::milliseconds(4);

// Replaces private files on a thread of its own, so that a slow disk delays no probe.
// The destructor finishes all pending writes.
class FileWriter {
 public:
  // Queues a write. The background thread calls `content`, unless a later write to the same path replaces it
  // first. Errors are logged.
  void write(const std::string& path, std::function<std::string()> content) {
    worker_.submit([&](Files& waiting) { waiting[path] = std::move(content); });
  }

 private:
  using Files = std::map<std::string, std::function<std::string()>>;

  void run() {
    std::set<std::string> failing;
    for (bool goes_on = true; goes_on;) {
      goes_on = worker_.wait([](const Files& waiting) { return !waiting.empty(); });
      for (const auto& [path, content] :
           worker_.locked([](Files& waiting) { return std::exchange(waiting, {}); })) {
        const auto error = write_file(path, content(), kPrivate, IfThere::kReplace).failure();
        if (!error) failing.erase(path);
        if (error && failing.insert(path).second)
          log_line(error->message + "; the agent would load stale data after a restart");
      }
    }
  }

  Worker<Files> worker_{[] {}, [this] { run(); }};
};

void forget_digests(contract::PlanChanges& plan) {
  plan.site_digest.clear();
  for (contract::PlanPart& part : plan.parts) part.digest.clear();
}

uint16_t port_of_url(const std::string& url) {
  const size_t from = url.find("//") + 2;
  const std::optional<Address> authority = parse_address(url.substr(from, url.find('/', from) - from));
  return authority ? authority->port : url.starts_with("https") ? 443 : 80;
}

class SiteAgent {
 public:
  SiteAgent(Directory directory, Enrolment self, const RunState& before)
      : directory_(std::move(directory)),
        self_(std::move(self)),
        tunnel_key_(self_.routing.wireguard ? public_tunnel_key(directory_.key_file()) : ""),
        state_{.join = self_.join, .routing = before.routing, .version = before.version},
        resolver_(loop_.get(), before.names),
        lines_(loop_.get(), resolver_,
               [this](const probe::Head& head, std::string_view datagram) {
                 pairs_.on_peer_answer(head, datagram);
               }),
        carriers_(self_.routing, directory_.key_file(), plan_, lines_, resolver_),
        pairs_(loop_.get(), self_, plan_, lines_, carriers_, before),
        review_(loop_.get(), [this] { review(); }),
        report_(loop_.get(), [this] { report(); }),
        received_(loop_.get(), [this] { take_received(); }),
        link_(self_, directory_.authorities_file(), [this] { received_.ring(); }) {
    for (const auto& [handle, number] : {std::pair(&terminate_, SIGTERM), std::pair(&interrupt_, SIGINT)}) {
      uv_signal_init(loop_.get(), handle->get());
      handle->on([this] { loop_.stop(); });
      uv_signal_start(
          handle->get(), [](uv_signal_t* raw, int) { uv::Handle<uv_signal_t>::call(raw); }, number);
    }
  }

  int run() {
    if (contract::PlanChanges stored = directory_.plan(); stored.site && stored.site->id == self_.site) {
      // Another release may have dropped fields that it didn't know, so fetch the whole plan again.
      if (state_.version != kProgramVersion) forget_digests(stored);
      follow(std::move(stored));
    }
    is_plan_saved_ = true;
    review();
    poll();
    review_.start(kReviewEveryMs, kReviewEveryMs);
    report_.start(kReportEveryMs, kReportEveryMs);
    loop_.run();
    save_state();
    save_plan();
    if (!state_.is_revoked) log_line("stopping; routes are left in place");
    return state_.is_revoked ? kNotAllowed : kOk;
  }

 private:
  void follow(contract::PlanChanges changes) {
    const bool was_complete = plan_.is_complete();
    const contract::PlanCopy::Difference difference = plan_.take(std::move(changes));
    if (!difference.has_site && difference.changed.empty() && difference.removed.empty() &&
        was_complete == plan_.is_complete())
      return;
    if (difference.has_site) lines_.follow(plan_.site());
    pairs_.follow(difference);
    is_plan_saved_ = false;
  }

  void poll() {
    contract::PlanRequest request = plan_.request();
    request.status = status_of(self_);
    request.status.problem =
        tls::printable(join(state_.problems, "; ")).substr(0, limits::kAgentMessageBytesMax);
    if (plan_.site().takes_reach || !tunnel_key_.empty()) {
      request.reach = carriers_.reach(pairs_.answers_inside());
      request.reach->tunnel_key = tunnel_key_;
    }
    if (authority_step_) request.authority_step = authority_step_;
    link_.poll(std::move(request));
  }

  void follow_authority() {
    const std::optional<contract::AuthorityChange>& change = plan_.site().authority_change;
    if (!change || change->revision == authority_step_) return;
    const Result<> done = uv::follow_as_client(directory_.authorities_file(), *change);
    if (done.ok()) authority_step_ = change->revision;
    if (!done.ok()) log_line("can't follow the replacement of the cluster's CA: " + done.message());
  }

  void take_received() {
    ClusterLink::Received received = link_.take_received();
    if (received.changes) {
      if (!received.changes->more && std::exchange(state_.version, kProgramVersion) != kProgramVersion)
        is_plan_saved_ = false;
      follow(std::move(*received.changes));
      follow_authority();
      note_problems();
      poll();
      if (!std::exchange(state_.has_reported, true)) review();
    }
    if (!received.revoked) return;
    log_line("stopping because the cluster no longer accepts this agent: " + *received.revoked);
    log_line("routes are left in place; run " + directory_.command("leave") + " to remove them, or " +
             directory_.command("join") + " with a new invitation to rejoin");
    state_.is_revoked = true;
    loop_.stop();
  }

  void review() {
    lines_.follow(plan_.site());
    pairs_.review();
    note_problems();
    ClusterLink::Reach reach{lines_.ways(), {}};
    std::vector<sdwan::UdpAddress> nodes;
    for (const std::string& endpoint : self_.endpoints) {
      const Address host{curl::host_of(endpoint), 1};
      const std::string ip = resolver_.ip_of(host.text());
      if (!host.is_loopback()) reach.ips.emplace(endpoint, ip);
      if (const auto node = Network::parse_address(ip); node && carriers_.measures())
        nodes.push_back({*node, port_of_url(endpoint)});
    }
    checks_.review(plan_.site(), lines_, nodes, monotonic_now());
    reach.unmetered = checks_.unmetered_ways(lines_, monotonic_now());
    link_.set_reach(std::move(reach));
    if (monotonic_now() >= save_plan_at_) save_plan();
    save_state();
  }

  void note_problems() {
    std::vector<std::string> problems = pairs_.problems();
    for (const std::string& problem : problems) {
      if (!std::ranges::contains(state_.problems, problem)) log_line(problem);
    }
    for (const LineState& line : lines_.states()) {
      if (!line.is_open) problems.push_back("uplink " + line.address + " " + line.text);
    }
    state_.problems = std::move(problems);
  }

  void report() {
    if (!link_.can_report()) return;
    contract::RouteReport report = pairs_.next_report(monotonic_now());
    report.lines = checks_.changes_to_report(plan_.site(), monotonic_now());
    if (!report.is_empty()) link_.report(std::move(report));
  }

  void save_plan() {
    if (std::exchange(is_plan_saved_, true)) return;
    writer_.write(directory_.plan_file(), [whole = plan_.whole()] { return contract::to_json(whole); });
    save_plan_at_ = monotonic_now() + kSavePauseForEachPair * static_cast<int64_t>(plan_.pairs().size());
  }

  void save_state() {
    state_.lines = lines_.states();
    for (LineState& line : state_.lines) {
      line.works = checks_.works(line.address);
      const auto& gateways = carriers_.underlay().gateways;
      const auto at = gateways.find(lines_.way_of(line.address).value_or(Way{}).device);
      if (at != gateways.end()) line.gateway = at->second;
    }
    pairs_.describe(state_);
    state_.names = resolver_.known();
    state_.cluster = link_.way_text();
    if (state_ == saved_state_) return;
    saved_state_ = state_;
    writer_.write(directory_.state_file(), [state = state_] { return contract::to_json(state); });
  }

  const Directory directory_;
  const Enrolment self_;
  const std::string tunnel_key_;  // the public WireGuard key; empty without tunnels
  RunState state_;
  RunState saved_state_;
  contract::PlanCopy plan_;
  Index authority_step_;  // the revision of the last CA change that was applied to the CA file
  bool is_plan_saved_ = true;
  Instant save_plan_at_;
  FileWriter writer_;
  uv::Loop loop_;
  Resolver resolver_;
  Lines lines_;
  LineChecks checks_;
  Carriers carriers_;
  Pairs pairs_;
  uv::Timer review_;
  uv::Timer report_;
  uv::Handle<uv_signal_t> terminate_;
  uv::Handle<uv_signal_t> interrupt_;
  Bell received_;
  ClusterLink link_;
};

// Removes the routes of the previous run's options, unless the new router manages the same table. Returns the
// options that describe the installed routes from now on.
routing::RoutingOptions take_over_routes(const routing::RoutingOptions& earlier,
                                         const routing::RoutingOptions& present) {
  if (present.mode() == RoutingMode::kDryRun) return earlier;
  const bool is_same_place = present.mode() == RoutingMode::kOn &&
                             earlier.table_number == present.table_number &&
                             earlier.program == present.program && (present.wireguard || !earlier.wireguard);
  if (const auto error = is_same_place ? std::nullopt : routing::remove_routes(earlier).failure())
    log_line("can't remove the routes from the previous configuration: " + error->message);
  return present;
}

}  // namespace

int run_site_agent(const Directory& directory) {
  std::optional<Enrolment> self = read_enrolment(directory.enrolment_file());
  if (!self || self->site.empty() || self->site.size() > limits::kTableIdBytesMax)
    throw Stop{kError,
               "this machine has not joined a site; run " + directory.command("join") + " INVITATION"};
  const std::optional<File> lock = directory.try_lock();
  if (!lock) throw Stop{kConflict, "an agent is already running in directory '" + directory.path + "'"};
  let_writes_fail();
  ignore_stray_signals();
  log_line("running as the agent for site " + self->site_name + "; " + routing::describe(self->routing));
  RunState before = directory.state();
  before.routing = take_over_routes(before.routing, self->routing);
  return SiteAgent(directory, std::move(*self), before).run();
}

}  // namespace patronus::ctl::agent
