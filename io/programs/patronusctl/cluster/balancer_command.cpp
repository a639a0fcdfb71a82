// patronusctl balancer: makes HAProxy on this machine the load balancer of a cluster, and keeps its
// certificate and what it knows of the cluster up to date.
#include "io/programs/patronusctl/client/commands.h"

#include <unistd.h>

#include <cerrno>
#include <memory>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/dev/loopback.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/cluster/balancer_ports.h"
#include "io/programs/patronusctl/cluster/join.h"
#include "io/programs/patronusctl/cluster/surroundings.h"
#include "io/protocols/auth/join_token.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/revocation.h"
#include "io/protocols/tls/signing_request.h"
#include "io/services/backups/offsite/child.h"

namespace patronus::ctl {
namespace {

constexpr const char* kHaproxy = "/etc/haproxy";
constexpr const char* kDirectory = "/etc/haproxy/certs";
constexpr const char* kCertificate = "/etc/haproxy/certs/dashboard.pem";  // with its key
constexpr const char* kAuthorities = "/etc/haproxy/certs/ca.crt";
constexpr const char* kRevocations = "/etc/haproxy/certs/ca.crl";
// Stays until HAProxy has read the files; it ignores this one.
constexpr const char* kReloadDue = "/etc/haproxy/certs/.reload";
constexpr const char* kNodes = "/etc/haproxy/patronus.cfg";
constexpr const char* kDefaults = "/etc/default/haproxy";
// Debian's service gives up after five failed starts within ten seconds, for example if the address that
// HAProxy listens on comes late when the machine boots.
constexpr const char* kUnitDirectory = "/etc/systemd/system/haproxy.service.d";
constexpr const char* kUnit = "/etc/systemd/system/haproxy.service.d/patronus.conf";
constexpr const char* kUnitText = "[Unit]\nStartLimitIntervalSec=0\n\n[Service]\nRestartSec=1\n";
constexpr const char* kSystemd = "/run/systemd/system";            // exists if the machine runs systemd
constexpr Duration kSystemctlPatience = std::chrono::seconds(90);  // as systemd waits
constexpr int64_t kBalancerRenewDays = 120;                        // as for nodes

struct BalancerGiven {
  std::string host;
  std::vector<std::string> names;
  std::string token;
};

struct Content {
  std::string path;
  std::string text;
  mode_t mode = kPublic;
  std::string about;
};

std::shared_ptr<const tls::RevocationLists> lists_in(const std::string& pem, const std::string& authorities) {
  std::variant<std::vector<tls::Crl>, std::string> lists = tls::parse_lists(pem);
  const std::variant<std::vector<tls::Certificate>, std::string> signers =
      tls::parse_certificates(authorities);
  if (lists.index() != 0 || signers.index() != 0) return nullptr;
  auto made = tls::RevocationLists::make(std::get<0>(std::move(lists)), std::get<0>(signers));
  return made.index() == 0 ? std::get<0>(made) : nullptr;
}

// The lists for HAProxy: the present ones, unless those that a node sent are as new. That node may have
// missed the latest list, and what was revoked must stay so.
std::string newest_revocations(const contract::JoinAnswer& answer) {
  std::string present = is_there(kRevocations) ? read_small_file(kRevocations).content : "";
  const auto before = lists_in(present, answer.authorities);
  const auto after = lists_in(answer.revocations, answer.authorities);
  const bool is_older = before != nullptr && (after == nullptr || !after->older_than(*before).empty());
  return is_older ? present : answer.revocations;
}

BalancerPorts ports_of(const contract::JoinAnswer& answer) {
  const auto content = [](const char* path) {
    return is_there(path) ? content_of(read_small_file(path)) : "";
  };
  BalancerPorts ports = balancer_ports(answer, content(kDefaults), content(kNodes), dev::is_free);
  for (const std::string& warning : ports.warnings) print_warning(warning);
  return ports;
}

// What the cluster sent. The certificate comes last, so that an interrupted renewal is repeated.
std::vector<Content> contents_of(const contract::JoinAnswer& answer, const BalancerPorts& ports,
                                 const std::string& key, bool with_certificate) {
  NodeAddresses nodes;
  for (const contract::Machine& node : answer.nodes)
    nodes.push_back({node.id, node.address, is_node_id(node.zone) ? node.zone : ""});
  std::vector<Content> all{
      {kAuthorities, answer.authorities, kPublic, "authority of the nodes' certificates"},
      {kRevocations, newest_revocations(answer), kPublic, "revoked certificates"},
      {kNodes, haproxy_nodes(nodes) + ports.text, kPublic,
       std::to_string(nodes.size()) + " nodes" +
           (ports.redis_port == 0 ? "" : ", Redis clients on port " + std::to_string(ports.redis_port))}};
  if (with_certificate) {
    all.push_back({kCertificate, answer.certificate + key, kPrivate,
                   "certificate for clients, until " + shown(answer.not_after)});
  }
  return all;
}

// Writes what differs, and returns those paths with their descriptions.
Rows write_changed(const std::vector<Content>& all) {
  Rows written;
  for (const Content& one : all) {
    if (is_there(one.path) && read_small_file(one.path).content == one.text) continue;
    or_stop(write_file(kReloadDue, "", kPublic, IfThere::kReplace));
    or_stop(write_file(one.path, one.text, one.mode, IfThere::kReplace));
    written.emplace_back(one.path, one.about);
  }
  return written;
}

// The message of an error begins with `failure`.
void systemctl(const backup::Command& arguments, const std::string& failure) {
  backup::Command command{"systemctl"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const backup::Ended done = or_stop(backup::run_child(command, kSystemctlPatience), failure);
  if (done.code != 0) throw Stop{kError, failure + done.output};
}

// Asks the nodes that HAProxy knows, one after the other.
HttpReply ask_nodes(const contract::JoinRequest& body, Duration timeout) {
  HttpReply last;
  last.error = std::string(kNodes) + " names no node; run patronusctl balancer setup";
  HttpClient client(kAuthorities, timeout);
  for (const std::string& address : addresses_in(read_small_file(kNodes).content)) {
    last = client.ask("https://" + address, to(contract::kJoinCluster).with(body));
    if (last.status == 0) last.error = address + " does not answer: " + last.error;
    if (last.status != 0 && last.status < 500) return last;
  }
  return last;
}

// patronusctl app add gives applications this address. Nodes of release 0.2.0 name no port, so they get no
// such request.
int report_redis_port(const Connection& connection, const contract::JoinAnswer& answer, uint16_t port,
                      contract::JoinRequest renewal) {
  if (answer.served_redis_port.value_or(0) == port) return kOk;
  renewal.served_redis_port = port;
  const Answer<contract::JoinAnswer> reply(ask_nodes(renewal, connection.request_timeout()));
  return reply.status == 200 ? kOk : explain(reply);
}

int set_up(const Connection& connection, const BalancerGiven& given) {
  check_names("--name", given.names);
  check_names("--host", {given.host});
  const auto token = or_stop(auth::parse_join_token(given.token), "what was given with --join ", kUsage);
  if (!is_there(kHaproxy)) throw Stop{kError, "HAProxy is not installed here; run apt-get install haproxy"};
  const auto own = or_stop(tls::make_signing_request(), "OpenSSL made no key: ");
  const contract::JoinRequest body{
      .balancer = given.host, .names = given.names, .certificate_request = own.request};
  const contract::JoinAnswer answer = send_join(token, body, connection.request_timeout());
  if (answer.revocations.empty()) {
    throw Stop{
        kError,
        "the nodes have no list of revoked certificates, which HAProxy needs; make one with patronusctl "
        "tls crl and name it in PATRONUS_TLS_CRL"};
  }
  const BalancerPorts ports = ports_of(answer);
  std::vector<Content> all = contents_of(answer, ports, own.key, true);
  const std::string defaults = is_there(kDefaults) ? content_of(read_small_file(kDefaults)) : "";
  all.push_back({kDefaults, with_our_configuration(defaults), kPublic, "settings of HAProxy's service"});
  or_stop(make_directory(kDirectory));
  const bool has_systemd = is_there(kSystemd);
  if (has_systemd) {
    or_stop(make_directory(kUnitDirectory, 0755));
    all.push_back({kUnit, kUnitText, kPublic, "makes systemd start HAProxy until it succeeds"});
  }
  const Rows written = write_changed(all);
  if (has_systemd) systemctl({"daemon-reload"}, "systemd doesn't read '" + std::string(kUnit) + "': ");
  report(written, connection.format);
  if (connection.format == Format::kTable) print_line("\nNext:\n  systemctl restart haproxy");
  return report_redis_port(connection, answer, ports.redis_port,
                           {.certificate = answer.certificate, .certificate_request = own.request});
}

// HAProxy reads its files again, without losing a request. If that fails, the next renewal tries it again.
void reload_haproxy() {
  flush_output();
  systemctl({"reload", "haproxy"}, "HAProxy isn't reloaded: ");
  ::unlink(kReloadDue);
}

int renew(const Connection& connection, const bool& always) {
  const std::string pem = content_of(read_small_file(kCertificate), "; run patronusctl balancer setup first");
  const tls::Certificate certificate = certificate_in(pem, kCertificate);
  const X509* present = certificate.get();
  const auto key = or_stop(tls::parse_private_key_of(present, pem), "'" + std::string(kCertificate) + "' ");
  // With the same key, since the request's signature proves that this machine has it.
  const auto own = or_stop(tls::make_signing_request_for(key.get()), "OpenSSL made no request: ");
  const contract::JoinRequest body{.certificate = tls::to_pem(present), .certificate_request = own.request};
  const Answer<contract::JoinAnswer> reply(ask_nodes(body, connection.request_timeout()));
  if (reply.status == 401) throw Stop{kNotAllowed, shown(problem_of(reply).detail)};
  if (reply.status != 200) return explain(reply);
  const bool is_due = always || tls::not_after(present) - ctl::now() <= kBalancerRenewDays * kDay;
  const BalancerPorts ports = ports_of(*reply);
  const Rows written = write_changed(contents_of(*reply, ports, own.key, is_due));
  if (written.empty() && !is_there(kReloadDue)) {
    report(
        {{kCertificate, "lasts until " + rfc3339_seconds(tls::not_after(present)) + "; nothing has changed"}},
        connection.format);
  } else {
    report(written, connection.format);
    reload_haproxy();
  }
  return report_redis_port(connection, *reply, ports.redis_port, body);
}

}  // namespace

std::string with_our_configuration(const std::string& defaults) {
  std::string text;
  std::istringstream lines(defaults);
  for (std::string line; std::getline(lines, line);) {
    const bool is_ours =
        line.starts_with("CONFIG=") || line.starts_with("EXTRAOPTS=") || line.starts_with("FRONT_USER=");
    if (!is_ours) text += line + "\n";
  }
  return text +
         "CONFIG=/etc/haproxy/patronus.cfg\n"
         "EXTRAOPTS=\"-S /run/haproxy-master.sock -f /usr/share/patronus/haproxy/haproxy.cfg\"\n"
         "FRONT_USER=haproxy\n";
}

void add_balancer_commands(const Verb& top) {
  const Verb balancer = top.group("balancer", "HAProxy on this machine as the cluster's load balancer.");
  auto& given = top.keep<BalancerGiven>();
  balancer.add(
      "setup",
      "Gets a certificate and the nodes' addresses from the cluster, "
      "and writes HAProxy's configuration. Then "
      "systemctl restart haproxy starts it.",
      {set_up, given},
      {Option("--join", given.token, "a token that patronusctl node invite printed").required(),
       Option("--host", given.host, "the name that clients use, such as dashboard.example.org").required(),
       Option("--name", given.names, "another name or address that clients use; may be repeated")
           .repeated()});

  auto& always = top.keep<bool>();
  balancer.add(
      "renew",
      "Gets the present nodes, their ports for Redis and etcd, and the list of revoked certificates from the "
      "cluster, and another certificate if "
      "this one ends within 120 days. Reloads HAProxy if something has changed. "
      "A timer of the package does it "
      "every day.",
      {renew, always}, {{"--now", always, "another certificate however long the present one lasts"}});
}

}  // namespace patronus::ctl
