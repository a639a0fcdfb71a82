// patronusctl balancer setup, renew, run and drain: the commands that run on a load balancer's machine.
#include "io/programs/patronusctl/client/commands.h"

#include <fstream>
#include <optional>
#include <string>

#include "io/contract/settings/config.h"
#include "io/programs/agents/balancer/agent.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/installed.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/follow.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/programs/patronusctl/installer/balancer/plan.h"
#include "io/programs/patronusctl/installer/balancer/set_up.h"
#include "io/programs/patronusctl/installer/balancer/unenrolled.h"
#include "io/programs/patronusctl/machine/renew.h"
#include "io/programs/patronusctl/machine/start_node.h"
#include "io/protocols/auth/tokens/join_token.h"

namespace patronus::ctl {
namespace balancer {
namespace {

struct BalancerOptions {
  Front front;
  std::string token;
};

// The node isn't restarted, since the cluster may not be able to spare it now.
void leave_redis_port_to_haproxy(const std::string& config_file) {
  const Config config = read_node(config_file);
  if (config.redis_own_port != 0 || config.has_own_redis_address) return;
  std::ofstream file(config_file, std::ios::app);
  if (!(file << "\n" << kNodeSettings << std::flush)) throw Stop{kError, "can't write '" + config_file + "'"};
  print_warning("to serve Redis clients through this load balancer, run systemctl restart patronusd");
}

int set_up_beside_node(const Connection& connection, const Front& front) {
  const std::string config_file = NodePlace().config_file();
  if (!is_there(config_file)) {
    throw Stop{kUsage,
               "this machine does not run a node; pass --join with a token from patronusctl node invite "
               "--kind balancer"};
  }
  if (!has_systemd()) throw Stop{kError, "--join and --host are required on machines without systemd"};
  check_programs(!front.virtual_address.empty());
  or_stop(check_ports());
  check_address_is_free(front, root_in(NodePlace().tls(kCertificateFile)));
  start_node(config_file);
  report(enrol_beside_node(front, config_file, connection.request_timeout()), connection.printer);
  leave_redis_port_to_haproxy(config_file);
  return kOk;
}

int set_up_balancer(const Connection& connection, const BalancerOptions& options) {
  const Front& front = options.front;
  check_front(front);
  complete_installation();
  if (options.token.empty()) return set_up_beside_node(connection, front);
  const auto token = or_stop(auth::parse_join_token(options.token), "the value of --join ", kUsage);
  if (!is_there(kHaproxyDirectory))
    throw Stop{kError, "HAProxy is not installed; run apt-get install haproxy"};
  if (!has_systemd()) {
    if (!front.virtual_address.empty()) throw Stop{kConflict, "a virtual IP address requires systemd"};
    if (front.host.empty()) throw Stop{kUsage, "--host is required on machines without systemd"};
    return set_up_unenrolled(connection, token, front.host, front.names);
  }
  check_programs(!front.virtual_address.empty());
  or_stop(check_ports());
  check_address_is_free(front, token.pin);
  report(enrol_with_token(front, token, connection.request_timeout()), connection.printer);
  return kOk;
}

// Does at once what the agent does within seconds.
int renew_enrolled(const Connection& connection, const Enrolment& self, bool always) {
  const File lock = lock_files();
  const Wanted known = stored_configuration();
  const Nodes nodes{node_addresses(known), connection.request_timeout()};
  Fetched fetched{.own = fetch_own_certificate(self, nodes)};
  const std::optional<Wanted> cluster = newest_of({fetched.own->configuration}, known);
  if (!cluster) throw Stop{kError, "the responding node is lagging behind the cluster; try again"};
  if (!always && !lacks_own_certificate(*cluster)) fetched.own.reset();
  if (lacks_shared_certificate(*cluster)) fetched.shared = fetch_shared_certificate(self, nodes);
  Followed result;
  write_haproxy_files(self, *cluster, fetched, result);
  if (is_there(kHaproxyReloadDue)) reload_haproxy();
  follow_with_keepalived(self, *cluster, result);
  for (const std::string& problem : result.problems) print_warning(problem);
  if (result.written.empty()) result.written.emplace_back(kNodesFile, "unchanged");
  report(result.written, connection.printer);
  return kOk;
}

int renew_balancer(const Connection& connection, const bool& always) {
  const std::optional<Enrolment> self = stored_enrolment(kEnrolmentFile);
  return self ? renew_enrolled(connection, *self, always) : renew_unenrolled(connection, always);
}

using ServiceVerb = void (*)();
constexpr ServiceVerb kRunAgent = run_agent;
constexpr ServiceVerb kDrainAddress = drain_address;

int run_service_verb(const Connection&, const ServiceVerb& verb) {
  verb();
  return kOk;
}

}  // namespace
}  // namespace balancer

void add_balancer_commands(const Verb& top) {
  const Verb verbs =
      top.group("balancer", "Manage load balancers, their virtual IP address and their certificate.");
  auto& options = top.keep<balancer::BalancerOptions>();
  balancer::Front& front = options.front;
  verbs.add("setup",
            "Set up this machine as a load balancer: enrol it, then start HAProxy and the agent. No token is "
            "required if the machine runs a node.",
            {balancer::set_up_balancer, options},
            {{"--join", options.token, "join token from patronusctl node invite"},
             {"--host", front.host,
              "host name that clients connect to, such as dashboard.example.org [same as the other load "
              "balancers]"},
             Option("--name", front.names,
                    "additional name or address for this load balancer only; may be repeated. To add a name "
                    "to all load balancers, use balancer set --name")
                 .repeated(),
             {"--virtual-address", front.virtual_address,
              "unused IP address that floats between the load balancers [same as the other load balancers]"},
             {"--address", front.address, "this machine's IP address [the address used to reach the nodes]"},
             {"--as", front.name,
              "name of the load balancer in the cluster [the local node's name, or the host name]"}});

  auto& always = top.keep<bool>();
  verbs.add("renew",
            "Update this load balancer with the cluster's node list, Redis and etcd ports, and revoked "
            "certificates. Renew its certificate if it expires within 120 days, and reload HAProxy if "
            "anything changed. The agent does this automatically within seconds; without an agent, the "
            "package's systemd timer does it daily.",
            {balancer::renew_balancer, always},
            {{"--now", always, "renew the certificate now, even if it is not about to expire"}});

  verbs.add("run",
            "Run the load balancer agent, which reports to the nodes and keeps HAProxy, keepalived and the "
            "certificates in sync with the cluster. Used by the patronus-agent service.",
            {balancer::run_service_verb, balancer::kRunAgent});
  verbs
      .add("drain",
           "Close open connections to the virtual IP address, and hold new connections until another load "
           "balancer takes over. Run by the patronus-keepalived service on shutdown.",
           {balancer::run_service_verb, balancer::kDrainAddress})
      .hide();
}

}  // namespace patronus::ctl
