#include "io/programs/agents/balancer/agent.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/base/version.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/codec.h"
#include "io/programs/agents/balancer/acme.h"
#include "io/programs/agents/balancer/own_ports.h"
#include "io/programs/agents/balancer/probes.h"
#include "io/programs/agents/balancer/reporters.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/follow.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/programs/patronusctl/installer/balancer/plan.h"
#include "io/protocols/tls/asn1.h"

namespace patronus::ctl::balancer {
namespace {

using AgentClock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kAgentTurn{500};
constexpr std::chrono::seconds kAgentAskTimeout{5};
// The local files are checked this often even if the cluster's configuration is unchanged, since the machine
// may have changed.
constexpr std::chrono::seconds kFollowAgainAfter{5};
// The minimum time between renewals of this machine's certificate: a CA that expires soon issues certificates
// that are due again at once.
constexpr std::chrono::hours kOwnAgainAfter{24};

// Adds the message of a failure to the problems, so that the other steps are still done.
void attempt_step(std::vector<std::string>& problems, const std::function<void()>& step) {
  try {
    step();
  } catch (const Stop& stop) {
    problems.push_back(stop.message);
  }
}

// The configuration without the fields that are specific to the responding node.
Wanted lasting_configuration(Wanted cluster) {
  cluster.probe_targets.reset();
  cluster.yields = false;
  return cluster;
}

// True if this load balancer must release the virtual IP address. All nodes must agree, since one node may
// miss the reports of some load balancers.
bool must_yield(const std::vector<Wanted>& answers) {
  return !answers.empty() && std::ranges::all_of(answers, &Wanted::yields);
}

class Agent {
 public:
  explicit Agent(const Enrolment& self) : self_(self), known_(stored_configuration()), reporters_(self) {}

  // Returns false once this load balancer has been removed.
  bool turn() {
    const std::optional<HaproxyState> haproxy = haproxy_state();
    reporters_.report(node_addresses(known_), report_of(haproxy));
    const Reporters::Heard heard = reporters_.heard();
    if (heard.is_removed) {
      const File lock = lock_own_files();
      leave_cluster();
      return false;
    }
    const Nodes nodes{heard.addresses, kAgentAskTimeout};
    const std::optional<Wanted> newest = newest_of(heard.answers, known_);
    std::vector<std::string> problems;
    if (const auto fault = newest ? check_texts(*newest).failure() : std::nullopt) {
      problems.push_back(fault->message);
    } else if (newest) {
      known_ = lasting_configuration(*newest);
      assign_probes(heard.answers);
      follow(nodes, haproxy.has_value());
      attempt_step(problems, [&] { acme_.advance(self_, nodes, known_.acme_due); });
    }
    attempt_step(problems, [&] { own_ports_.yield_if(must_yield(heard.answers), holds_address()); });
    problems.insert(problems.end(), followed_.problems.begin(), followed_.problems.end());
    error_ = join(problems, "; ");
    log_state(heard.answers.empty() && !heard.failure.empty()
                  ? "all nodes are unreachable; keeping the current configuration"
                  : error_,
              heard.answers.empty() ? heard.failure : "");
    return true;
  }

 private:
  File lock_own_files() const {
    File lock = lock_files();
    if (stored_enrolment(kEnrolmentFile).value_or(Enrolment{}).credential != self_.credential)
      throw Stop{kError, "this load balancer has been re-enrolled"};
    return lock;
  }

  bool holds_address() const { return interface_with(interfaces_here(), known_.virtual_address) != nullptr; }

  // Takes the probe targets from the node that hears from the most load balancers.
  void assign_probes(const std::vector<Wanted>& answers) {
    PeerProbes::Task task{known_.cluster_id};
    for (const Wanted& answer : answers) {
      if (answer.cluster_id == known_.cluster_id && answer.probe_targets &&
          answer.probe_targets->size() > task.targets.size())
        task.targets = *answer.probe_targets;
    }
    if (!known_.virtual_address.empty()) task.vrrp_from = parse_ip(self_.address);
    probes_.assign(std::move(task));
  }

  void follow(const Nodes& nodes, bool haproxy_runs) {
    Wanted content = known_;
    content.revision = {};
    std::string text = contract::to_json(content);
    if (text == followed_text_ && AgentClock::now() < follow_at_) return;
    const File lock = lock_own_files();
    Followed result{{}, followed_.redis_port, {}};
    Fetched fetched;
    attempt_step(result.problems, [&] { follow_with_keepalived(self_, known_, result); });
    attempt_step(result.problems, [&] {
      const bool may_ask = known_.certificate_names != own_names_ || AgentClock::now() >= own_at_;
      if ((may_ask && lacks_own_certificate(known_)) || has_retired_certificate(known_))
        fetched.own = fetch_own_certificate(self_, nodes);
    });
    attempt_step(result.problems, [&] {
      if (lacks_shared_certificate(known_)) fetched.shared = fetch_shared_certificate(self_, nodes);
    });
    attempt_step(result.problems, [&] {
      write_haproxy_files(self_, known_, fetched, result);
      if (fetched.own) {
        own_names_ = fetched.own->configuration.certificate_names;
        own_at_ = AgentClock::now() + kOwnAgainAfter;
      }
      if (haproxy_runs && is_there(kHaproxyReloadDue)) reload_haproxy();
    });
    for (const auto& [path, about] : result.written)
      print_error(std::string(path).append(": ").append(about));
    followed_ = std::move(result);
    followed_text_ = std::move(text);
    follow_at_ = AgentClock::now() + kFollowAgainAfter;
  }

  contract::BalancerReport report_of(const std::optional<HaproxyState>& haproxy) {
    contract::BalancerReport report{
        .revision = known_.revision,
        .haproxy_runs = haproxy.has_value(),
        .ready_nodes = haproxy ? haproxy->ready_nodes : 0,
        .holds_address = holds_address(),
        .redis_port = followed_.redis_port,
        .version = kProgramVersion,
        .error = tls::printable(error_).substr(0, limits::kBalancerErrorBytesMax)};
    if (!haproxy) return report;
    if (known_.authority_change && has_applied_authority_change(known_))
      report.authority_step = known_.authority_change->revision;
    own_ports_.observe(self_, known_, *haproxy);
    own_ports_.fill(report.probes.emplace());
    probes_.fill(*report.probes);
    // An HAProxy worker never changes its certificates, so fetch the served certificate once per worker.
    if (const std::string key = haproxy->worker + " " + known_.host; !served_ || key != served_for_) {
      served_ = certificate_shown(https_listener(read_text(kHaproxyDefaults).value_or("")), known_.host);
      served_for_ = key;
    }
    if (served_) {
      report.certificate = contract::CertificateView{served_->fingerprint,
                                                     served_->issuer,
                                                     served_->names,
                                                     {served_->not_before * 1000},
                                                     {served_->not_after * 1000}};
    }
    return report;
  }

  void log_state(const std::string& state, const std::string& detail) {
    if (state == logged_) return;
    logged_ = state;
    if (state.empty())
      print_error("back in sync with the cluster");
    else
      print_warning(detail.empty() ? state : state + " (" + detail + ")");
  }

  const Enrolment self_;
  Wanted known_;
  Reporters reporters_;
  AcmeOrder acme_;
  OwnPorts own_ports_;
  PeerProbes probes_;

  Followed followed_;
  std::string followed_text_;
  AgentClock::time_point follow_at_;
  std::vector<std::string> own_names_;  // of the certificate that this process has last fetched
  AgentClock::time_point own_at_;

  std::optional<tls::ServedInfo> served_;
  std::string served_for_;
  std::string error_;
  std::string logged_;
};

}  // namespace

void run_agent() {
  const std::optional<Enrolment> self = stored_enrolment(kEnrolmentFile);
  if (!self || stored_configuration().nodes.empty())
    throw Stop{kError, "this machine is not enrolled as a load balancer; run patronusctl balancer setup"};
  print_error("reporting to the cluster as load balancer " + self->name);
  Agent agent(*self);
  while (agent.turn()) std::this_thread::sleep_for(kAgentTurn);
  print_error(
      "this load balancer was removed from the cluster and no longer claims the virtual IP address; stop "
      "HAProxy with systemctl disable --now haproxy, or enrol it again with patronusctl balancer setup");
}

}  // namespace patronus::ctl::balancer
