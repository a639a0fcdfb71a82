#include "io/programs/patronusctl/installer/balancer/unenrolled.h"

#include "io/base/time_text.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/follow.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/programs/patronusctl/installer/balancer/plan.h"
#include "io/programs/patronusctl/machine/join.h"
#include "io/programs/patronusctl/machine/surroundings.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl::balancer {
namespace {

// Writes HAProxy's files. If `with_certificate` is true, the response's certificate, whose private key is
// `key`, replaces the current certificate.
Followed follow_response(const contract::JoinAnswer& response, const std::string& key,
                         bool with_certificate) {
  const Wanted cluster{.authorities = response.authorities,
                       .revocations = response.revocations,
                       .nodes = response.nodes,
                       .redis_port = response.redis_port,
                       .etcd_port = response.etcd_port};
  Fetched fetched;
  if (with_certificate)
    fetched.own =
        contract::OwnCertificate{.certificate = response.certificate, .not_after = response.not_after};
  Followed result;
  write_haproxy_files({.key = key}, cluster, fetched, result);
  for (const std::string& problem : result.problems) print_warning(problem);
  return result;
}

// Asks the nodes that HAProxy knows.
HttpReply ask_known_nodes(const contract::JoinRequest& body, Duration timeout) {
  const Nodes nodes{addresses_in(read_text(kNodesFile).value_or("")), timeout};
  return nodes.ask(to(contract::kJoinCluster).with(body));
}

// Reports to the cluster on which port this load balancer serves Redis. `patronusctl app add` prints that
// address for applications.
int report_redis_port(const Connection& connection, const contract::JoinAnswer& answer, uint16_t port,
                      contract::JoinRequest renewal) {
  if (answer.served_redis_port.value_or(0) == port) return kOk;
  renewal.served_redis_port = port;
  const Answer<contract::JoinAnswer> reply(ask_known_nodes(renewal, connection.request_timeout()));
  return reply.status == 200 ? kOk : explain(reply);
}

}  // namespace

int set_up_unenrolled(const Connection& connection, const auth::JoinToken& token, const std::string& host,
                      const std::vector<std::string>& names) {
  const auto own = or_stop(tls::make_signing_request(), "OpenSSL failed to generate a key: ");
  const contract::JoinRequest body{.balancer = host, .names = names, .certificate_request = own.request};
  const contract::JoinAnswer answer = send_join(token, body, connection.request_timeout());
  require_revocations(answer.revocations);
  if (is_there(kEnrolmentFile)) {
    const File lock = lock_files();
    leave_cluster();
  }
  or_stop(make_directory(kCertificatesDirectory));
  Followed result = follow_response(answer, own.key, true);
  for (const auto& row : configure_service(false, false)) result.written.push_back(row);
  report(result.written, connection.printer);
  connection.printer.for_people("\nNext:\n  systemctl restart haproxy");
  return report_redis_port(connection, answer, result.redis_port,
                           {.certificate = answer.certificate, .certificate_request = own.request});
}

int renew_unenrolled(const Connection& connection, bool always) {
  const std::string pem = or_stop(read_text(kOwnPem).suffixed("; run patronusctl balancer setup first"));
  const tls::Certificate certificate = certificate_in(pem, kOwnPem);
  const X509* present = certificate.get();
  const auto key = or_stop(tls::parse_private_key_of(present, pem), "'" + std::string(kOwnPem) + "' ");
  // Reuse the key: the request's signature proves that this machine owns the certificate.
  const auto own =
      or_stop(tls::make_signing_request_for(key.get()), "OpenSSL failed to create a signing request: ");
  const contract::JoinRequest body{.certificate = tls::to_pem(present), .certificate_request = own.request};
  const Answer<contract::JoinAnswer> reply(ask_known_nodes(body, connection.request_timeout()));
  if (reply.status == 401) throw Stop{kNotAllowed, shown(problem_of(reply).detail)};
  if (reply.status != 200) return explain(reply);
  const bool is_due = always || needs_own_certificate(tls::served_info(pem), {}, ctl::now());
  const Followed result = follow_response(*reply, own.key, is_due);
  if (result.written.empty() && !is_there(kHaproxyReloadDue)) {
    report({{kOwnPem, "valid until " + rfc3339_seconds(tls::not_after(present)) + "; no changes"}},
           connection.printer);
  } else {
    report(result.written, connection.printer);
    reload_haproxy();
  }
  return report_redis_port(connection, *reply, result.redis_port, body);
}

}  // namespace patronus::ctl::balancer
