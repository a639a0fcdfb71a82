#include "io/programs/patronusctl/installer/balancer/set_up.h"

#include <openssl/rand.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "core/base/types.h"
#include "io/base/json/base64.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/contract/cluster/health.h"
#include "io/contract/codec.h"
#include "io/contract/settings/config.h"
#include "io/programs/dev/loopback.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/installed.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/installer/balancer/address_conflict.h"
#include "io/programs/patronusctl/installer/balancer/balancer_ports.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/follow.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/programs/patronusctl/machine/join.h"
#include "io/programs/patronusctl/machine/renew.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl::balancer {
namespace {

constexpr size_t kCredentialRandomBytes = 32;
// A new cluster needs a moment to raise its version and to store its CA.
constexpr std::chrono::seconds kYoungClusterTimeout{15};
constexpr std::chrono::milliseconds kEnrolPause{250};
constexpr std::chrono::seconds kServeTimeout{30};
constexpr std::chrono::seconds kServeProbeTimeout{2};

using SendEnrolment = std::function<HttpReply(const contract::BalancerEnrolment&)>;

bool has_authority(const Address& server, const std::string& root) {
  Question request = to(contract::kGetAuthorities);
  request.trusts_anyone = true;
  const auto all = tls::parse_certificates(
      HttpClient("", kServeProbeTimeout).ask("https://" + server.text(), request).body);
  return all.ok() && std::ranges::any_of(*all, [&](const tls::Certificate& certificate) {
           return pin_for(certificate.get()) == root;
         });
}

// Stores the key and the credential before the request is sent: a retry can reuse a spent invitation only
// with the same key and credential.
Enrolment pending_enrolment() {
  if (std::optional<Enrolment> earlier = stored_enrolment(kPendingEnrolmentFile)) return std::move(*earlier);
  auto own = or_stop(tls::make_signing_request(), "OpenSSL failed to generate a key: ");
  std::string random(kCredentialRandomBytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(random.data()), static_cast<int>(random.size())) != 1)
    throw Stop{kError, "OpenSSL failed to generate random bytes"};
  Enrolment self{.credential = json::base64url_encode(random), .key = own.key, .request = own.request};
  or_stop(write_file(kPendingEnrolmentFile, contract::to_json(self), kPrivate, IfThere::kReplace));
  return self;
}

// Reuses the stored credential, because the cluster lets a running load balancer enrol again only with the
// same credential. `root` is the fingerprint of the cluster's CA: the credential must not be sent to another
// cluster.
void reuse_enrolment(const std::string& name, const std::string& root) {
  const std::optional<Enrolment> present = stored_enrolment(kEnrolmentFile);
  if (!present || present->name != name || is_there(kPendingEnrolmentFile)) return;
  if (root.empty() || root != root_in(kAuthoritiesFile)) return;
  or_stop(write_file(kPendingEnrolmentFile, contract::to_json(*present), kPrivate, IfThere::kReplace));
}

// Sends the enrolment request. Returns the identity that was enrolled, and the cluster's response.
std::pair<Enrolment, contract::OwnCertificate> ask_to_enrol(const Front& front, const std::string& node,
                                                            const SendEnrolment& send) {
  if (!is_node_id(front.name))
    throw Stop{kUsage, "invalid load balancer name '" + front.name + "'; choose another with --as"};
  if (front.address.empty()) throw Stop{kError, "this machine has no route to the nodes"};
  std::vector<std::string> names = front.names;
  if (tls::is_dns_name(front.name)) names.push_back(front.name);
  for (bool is_first = true;; is_first = false) {
    Enrolment self = pending_enrolment();
    self.name = front.name;
    self.address = front.address;
    self.node = node;
    const Answer<contract::OwnCertificate> answer(
        send({self.name, self.address, node, self.credential, self.request, names, front.host,
              front.virtual_address}));
    if (answer.status == 200) return {self, *answer};
    if (!says_removed(answer) || !is_first) throw refusal_of(answer);
    ::unlink(kPendingEnrolmentFile);
  }
}

void start_services(const Enrolment& self, const Wanted& cluster, Followed& result) {
  systemctl({"enable", "haproxy", kAgentService, kKeepalivedService}, "failed to enable the services: ");
  systemctl({"restart", "haproxy"}, "failed to start HAProxy: ");
  ::unlink(kHaproxyReloadDue);
  try {
    // Force a reload: keepalived may be stopped although its file is up to date.
    or_stop(write_file(kKeepalivedReloadDue, "", kPublic, IfThere::kReplace));
    follow_with_keepalived(self, cluster, result);
  } catch (const Stop& stop) {
    result.problems.push_back(stop.message);
  }
  systemctl({"restart", kAgentService}, "failed to start the agent: ");
}

// The request has no secrets, so the server isn't verified. Its certificate may be from the operator's own
// CA.
bool leads_to_ready_node(const Address& listener) {
  Question request = to(contract::kGetReady);
  request.trusts_anyone = true;
  return HttpClient("", kServeProbeTimeout).ask("https://" + listener.text(), request).status == 200;
}

void wait_for_service(const Wanted& cluster) {
  const Address own = https_listener(text_of(kHaproxyDefaults));
  wait_until("HAProxy has a ready node", "haproxy", kServeTimeout, [&] { return leads_to_ready_node(own); });
  const std::optional<Network> shared = Network::parse(cluster.virtual_address);
  // A machine that has moved to another network has warned that it can't take the address.
  const bool is_in_reach = shared && (interface_beside(interfaces_here(), *shared) != nullptr ||
                                      cluster.virtual_address.contains('/'));
  if (!shared || !is_in_reach || !is_there(kKeepalivedFile)) return;
  wait_until("the virtual IP address " + shared->address_text() + " is reachable", kKeepalivedService,
             kServeTimeout, [&] { return leads_to_ready_node({shared->address_text(), own.port}); });
}

Rows enrol(const Front& front, const std::string& node, Duration timeout, const SendEnrolment& send) {
  or_stop(make_directory(kOwnDirectory));
  or_stop(make_directory(kCertificatesDirectory));
  File lock = lock_files();
  const auto [self, answer] = ask_to_enrol(front, node, send);
  const Wanted& cluster = answer.configuration;
  require_revocations(cluster.revocations);
  Followed result;
  result.written = configure_service(true, self.address.contains(':'));
  Fetched fetched{.own = answer};
  if (!cluster.shared_certificate.empty()) {
    write_changed({{kAuthoritiesFile, cluster.authorities}});
    fetched.shared = fetch_shared_certificate(self, {node_addresses(cluster), timeout});
  }
  write_haproxy_files(self, cluster, fetched, result);
  or_stop(write_file(kEnrolmentFile, contract::to_json(self), kPrivate, IfThere::kReplace));
  result.written.emplace_back(kEnrolmentFile, "enrolled as " + self.name + " at " + self.address);
  start_services(self, cluster, result);
  lock.close();
  // The node's settings leave the Redis port to HAProxy, but the cluster may not have heard that yet.
  if (!node.empty())
    std::erase(result.problems, node_has_port_warning(static_cast<uint16_t>(cluster.redis_port.value_or(0))));
  for (const std::string& problem : result.problems) print_warning(problem);
  wait_for_service(cluster);
  // Until here the same command can be repeated.
  ::unlink(kPendingEnrolmentFile);
  return result.written;
}

bool is_young_cluster(const HttpReply& reply) {
  const std::string code = problem_of(reply).code;
  return reply.status == 503 || code == "upgrade_pending" || code == "no_node_authority" ||
         code == "balancer_is_up";
}

}  // namespace

void check_front(const Front& front) {
  check_names("--name", front.names);
  if (!front.host.empty()) check_names("--host", {front.host});
  const std::vector<Interface> here = interfaces_here();
  if (!front.address.empty() &&
      (interface_with(here, front.address) == nullptr || !tls::is_ip_address(front.address)))
    throw Stop{kUsage, "--address '" + front.address + "' is not one of this machine's IP addresses"};
  if (front.virtual_address.empty()) return;
  const std::string option = "--virtual-address '" + front.virtual_address + "' ";
  const std::optional<Network> shared = Network::parse(front.virtual_address);
  if (!shared || shared->length == 0)
    throw Stop{kUsage, option + "is not a valid IP address; use a form such as 192.0.2.10 or 192.0.2.10/24"};
  const std::optional<Network> held = Network::parse(stored_configuration().virtual_address);
  if (interface_with(here, shared->address_text()) != nullptr && (!held || held->bytes != shared->bytes))
    throw Stop{kUsage, option + "is already assigned to this machine; choose an unused address"};
  if (interface_beside(here, *shared) == nullptr && !front.virtual_address.contains('/')) {
    throw Stop{kUsage,
               option + "is not on a local subnet; choose an unused local address, or add a prefix length"};
  }
}

std::string root_in(const std::string& path) {
  const auto all = tls::parse_certificates(read_text(path).value_or(""));
  return all.ok() ? pin_for(all->front().get()) : "";
}

void check_address_is_free(const Front& front, const std::string& root) {
  const std::optional<Network> shared = Network::parse(front.virtual_address);
  const std::optional<Network> held = Network::parse(stored_configuration().virtual_address);
  if (!shared || (held && held->bytes == shared->bytes && root == root_in(kAuthoritiesFile))) return;
  const std::vector<Interface> here = interfaces_here();
  const Interface* beside = interface_beside(here, *shared);
  const std::optional<std::string> owner =
      beside == nullptr ? std::nullopt : machine_with(*shared, beside->name);
  if (!owner || has_authority({shared->address_text(), https_listener(text_of(kHaproxyDefaults)).port}, root))
    return;
  throw Stop{kConflict, "--virtual-address " + shared->address_text() + " is in use by another machine" +
                            (owner->empty() ? "" : " (" + *owner + ")") +
                            ", whose traffic would be diverted to this cluster; choose an unused address"};
}

void check_programs(bool with_keepalived) {
  std::string missing;
  if (!is_there(kHaproxyDirectory) || find_program("haproxy").empty()) missing += " haproxy";
  if (with_keepalived && find_program("keepalived").empty()) missing += " keepalived";
  if (with_keepalived && find_program("nft").empty()) missing += " nftables";
  // Debian's haproxy.service reloads with it.
  if (find_program("kill").empty()) missing += " procps";
  // HAProxy rejects a configuration that names the system's trust store if that directory is missing.
  if (!is_there("/etc/ssl/certs")) missing += " ca-certificates";
  if (!missing.empty())
    throw Stop{kError, "missing packages for the load balancer; run apt-get install" + missing};
  if (::access(kHaproxyDirectory, W_OK) != 0)
    throw Stop{kError, "cannot write to '" + std::string(kHaproxyDirectory) + "'; run this command as root"};
  if (!is_there(shared_file(kPackagedConfiguration)) || !systemctl_agrees({"cat", kAgentService}))
    throw Stop{kError,
               "a load balancer requires the Patronus support files and services; install the package, or "
               "extract the full tarball to /usr/local"};
}

Result<> check_ports() {
  // On a machine that is already set up, HAProxy itself may hold the ports.
  if (is_there(kNodesFile)) return {};
  const std::string defaults = text_of(kHaproxyDefaults);
  Address https = https_listener(defaults);
  if (host_of_https(defaults).empty()) https.host = "0.0.0.0";
  const auto in_use = [](const Address& address, const std::string& remedy) {
    return Error::failed("HAProxy needs " + address.text() +
                         ", which is already in use; stop the process listed by ss -ltnp" + remedy);
  };
  if (!dev::is_free(https)) return in_use(https, ", or set FRONT_BIND in /etc/default/haproxy");
  if (const Address stats{"127.0.0.1", 8404}; !variable_in(defaults, "FRONT_STATS") && !dev::is_free(stats))
    return in_use(stats, ", or set FRONT_STATS in /etc/default/haproxy");
  if (const Address state{"127.0.0.1", kStatePort}; !dev::is_free(state)) return in_use(state, "");
  return {};
}

std::string address_for(const Front& front, const std::vector<std::string>& endpoints) {
  if (!front.address.empty()) return front.address;
  const std::vector<Interface> here = interfaces_here();
  const std::optional<Network> shared = Network::parse(front.virtual_address);
  if (const Interface* beside = shared ? interface_beside(here, *shared) : nullptr;
      beside && endpoints.empty())
    return beside->address.address_text();
  std::string found;
  for (const std::string& endpoint : endpoints) {
    if (found.empty()) found = source_towards(endpoint);
  }
  // A host's own name often leads to loopback.
  const std::vector<std::string> own = uv::own_addresses();
  return Address{found, 0}.is_loopback() && !own.empty() ? own.front() : found;
}

Rows enrol_with_token(Front front, const auth::JoinToken& token, Duration timeout) {
  front.address = address_for(front, token.endpoints);
  if (front.name.empty()) front.name = uv::host_name();
  reuse_enrolment(front.name, token.pin);
  return enrol(front, "", timeout, [&](const contract::BalancerEnrolment& body) {
    return ask_with_token(token, to(contract::kEnrolBalancer).with(body), timeout);
  });
}

Rows enrol_beside_node(Front front, const std::string& config_file, Duration timeout) {
  const Config config = read_node(config_file);
  front.address = address_for(front, {config.advertised_api});
  if (front.name.empty()) front.name = config.node_id;
  if (config.peer_tls) reuse_enrolment(front.name, root_in(config.peer_tls->authority.path));
  HttpClient client = client_of_own_node(config, timeout);
  auth::OpensslCrypto crypto(config.cluster_secrets.back());
  return enrol(front, config.node_id, timeout, [&](const contract::BalancerEnrolment& body) {
    Question request = to(contract::kEnrolBalancer).with(body);
    request.headers = {"Authorization: Renewal " + auth::renewal_token(contract::to_json(body), crypto)};
    const auto end = std::chrono::steady_clock::now() + kYoungClusterTimeout;
    while (true) {
      HttpReply reply = client.ask("https://" + config.advertised_api, request);
      if (!is_young_cluster(reply) || std::chrono::steady_clock::now() >= end) return reply;
      std::this_thread::sleep_for(kEnrolPause);
    }
  });
}

}  // namespace patronus::ctl::balancer
